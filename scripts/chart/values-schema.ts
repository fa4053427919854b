import { z } from 'zod';
import { reservedHeaders } from '../../common/spiffe/token-source.ts';

/** Every key is optional, because Helm removes those that are set to null. */
const block = (shape: z.ZodRawShape) => z.strictObject(shape).partial();
const text = z.string();
/** `rule` completes the sentence "value must be …". */
const matching = (pattern: RegExp, rule: string) => text.regex(pattern).describe(rule);
const flag = z.boolean();
const texts = z.array(text);
const textMap = z.record(text, text);
const port = z.int().min(1).max(65_535);
const label = matching(
  /^[a-z0-9]([a-z0-9-]{0,53}[a-z0-9])?$/,
  'up to 55 lower-case letters, digits and inner hyphens',
);
const segment = matching(
  /^[A-Za-z0-9][\w.-]*$/,
  'a letter or digit, then also dots, hyphens and underscores',
);
const objectName = matching(/^[a-z0-9.-]*$/, 'lower-case letters, digits, dots and hyphens');
const host = matching(/^[\w.:[\]-]*$/, 'a host name or IP address');
const registry = matching(
  /^([\w.:-]+(\/[\w.-]+)*)?$/,
  'HOST[:PORT][/PATH], without a scheme or a last slash',
);
const folder = matching(/^(\/[\w.-]+)*$/, 'an absolute path without a last slash, or empty');
const tag = matching(/^[\w.-]*(@sha256:[0-9a-f]{64})?$/, 'TAG or TAG@sha256:HEX');

/** A Kubernetes type, whose content the API server validates. */
const kubeObject = z.looseObject({});
const kubeObjects = z.array(kubeObject);
const quantities = z.record(text, z.union([text, z.number()]));

const limits = {
  resources: block({ requests: quantities, limits: quantities }),
  securityContext: kubeObject,
};
/** What the template sigil.container reads. */
const container = {
  ...limits,
  image: block({
    registry,
    repository: matching(/^[\w.:-]+(\/[\w.-]+)*$/, 'a path such as team/name'),
    tag,
    digest: matching(/^(sha256:[0-9a-f]{64})?$/, 'sha256: and 64 lower-case hex digits'),
  }),
};
/** The container values, plus what the templates sigil.pod and sigil.podMetadata read. */
const pod = {
  ...container,
  podLabels: textMap,
  podAnnotations: textMap,
  podSecurityContext: kubeObject,
  priorityClassName: text,
  nodeSelector: textMap,
  affinity: block({
    nodeAffinity: kubeObject,
    podAffinity: kubeObject,
    podAntiAffinity: kubeObject,
  }),
  tolerations: kubeObjects,
  topologySpreadConstraints: kubeObjects,
};
const program = {
  ...pod,
  extraConfig: text,
  extraPlugins: text,
  extraEnv: kubeObjects,
  extraVolumes: kubeObjects,
  extraVolumeMounts: kubeObjects,
};
const registration = block({
  dry_run: flag,
  service_accounts: flag,
  account_id_template: text,
  federates_with: texts,
  system_namespaces: texts,
  resources: z.array(
    z.enum(['ClusterSPIFFEID', 'ClusterStaticEntry', 'ClusterFederatedTrustDomain']),
  ),
  ignore_namespaces: texts,
  class_name: text,
  watch_classless: flag,
  cluster_domain: text,
  entry_id_prefix: text,
  parent_id_template: text,
  mesh_observation_retention: text,
});

const meshServices = z.record(
  matching(/^[-a-z\d]+\/[-a-z\d]+$/, 'NAMESPACE/NAME'),
  z.strictObject({
    spiffe_ids: texts.min(1),
    addresses: texts.optional(),
    ports: z.array(port).optional(),
    alpn: texts.optional(),
  }),
);

const headers = z.record(
  matching(/^[-a-z\d]{1,64}$/, 'a header name in lower case').meta({
    not: { enum: reservedHeaders },
  }),
  matching(/^[ -~]{1,256}$/, '1 to 256 ASCII characters'),
);

/** Agents and the webhook would not start with a wrong value, so Helm refuses what they refuse. */
const meshApis = z.record(
  matching(
    /^[a-z]([-a-z\d]{0,38}[a-z\d])?$/,
    'up to 40 lower-case letters, digits and inner dashes',
  ),
  z.strictObject({
    host: matching(
      /^([-a-z\d]+\.)*[a-z][-a-z\d]*$/,
      'a DNS name in lower case, without scheme or port',
    ),
    remote_port: port.optional(),
    header: matching(/^[-a-z\d]{1,64}$/, 'a header name in lower case').optional(),
    prefix: matching(/^[ -~]{0,64}$/, 'up to 64 ASCII characters').optional(),
    ca: matching(/-----BEGIN CERTIFICATE-----/, 'certificates in PEM').optional(),
    spiffe_ids: z
      .array(
        matching(
          /^spiffe:\/\/[-a-z\d._]+(\/[-\w.]+)*\/([-\w.]+|\*)$/,
          'a SPIFFE ID, which may end with /*',
        ),
      )
      .min(1),
    audience: text.min(1).optional(),
    url: matching(/^https:\/\/[^\s/@#]+(\/[^\s#]*)?$/, 'an https:// URL').optional(),
    grant: z.enum(['token_exchange', 'jwt_bearer', 'client_assertion']).optional(),
    parameters: textMap.optional(),
    token_request_format: z.enum(['form', 'json']).optional(),
    token_request_headers: headers.optional(),
    request_headers: headers.optional(),
    rewrite_links: z.boolean().optional(),
    secret: segment.optional(),
  }),
);

/** The source of the chart's values.schema.json. */
export const valuesSchema = z.strictObject({
  // Helm passes it to every subchart.
  global: kubeObject.optional(),
  // For `condition: sigil.enabled` of a parent chart.
  enabled: flag.optional(),
  trustDomain: matching(
    /^[a-z0-9._-]{1,255}$/,
    'up to 255 lower-case letters, digits, dots, hyphens and underscores, without spiffe://',
  ),
  clusterName: segment,
  logLevel: z.enum(['', 'DEBUG', 'INFO', 'WARN', 'ERROR']),
  commonLabels: textMap,
  kubeletDir: matching(/^(\/[\w.-]+)+$/, 'an absolute path without a last slash'),
  bindAddress: z.enum(['0.0.0.0', '::']),
  openshift: flag,
  selinux: flag.optional(),
  image: block({
    registry,
    tag,
    pullPolicy: z.enum(['Always', 'IfNotPresent', 'Never']),
    mirror: registry,
    pullSecrets: texts,
  }),
  namespace: block({ create: flag }),
  crds: block({ install: flag }),
  server: block({
    ...program,
    enabled: flag,
    remoteAccess: flag,
    maintenance: flag,
    lifetimes: z.enum(['short', 'long']),
    persistence: block({
      enabled: flag,
      secret: flag,
      acceptLoss: flag,
      resumeFromSecret: flag,
      size: matching(/^[\d.]+[MGT]i?$/, 'a size such as 500Mi or 2Gi'),
      storageClass: text,
    }),
    service: block({
      type: z.enum(['ClusterIP', 'NodePort', 'LoadBalancer']),
      annotations: textMap,
      externalTrafficPolicy: z.enum(['Cluster', 'Local']),
    }),
    serviceAccountAnnotations: textMap,
    spireAgents: matching(/^([a-z0-9-]+:[a-z0-9.-]+)?$/, 'NAMESPACE:NAME, or empty'),
    upstreamSpire: block({ address: host, port }),
    upstreamCertManager: block({
      issuer: objectName,
      kind: segment,
      group: segment,
      namespace: objectName,
    }),
    keyManager: block({
      identifier: matching(
        /^([\w./-]|\$\{POD_NAME\})*$/,
        'letters, digits, dots, slashes, hyphens, underscores and ${POD_NAME}',
      ),
      vault: block({
        address: matching(/^(https?:\/\/[\w.:[\]-]+(\/\S*)?)?$/, 'https://HOST[:PORT]'),
        role: text,
        authMount: text,
        audience: text,
        transitMount: text,
        namespace: text,
        caSecret: objectName,
      }),
      awsKms: block({
        region: matching(/^[a-z\d-]*$/, 'a region such as eu-west-1'),
        tags: textMap,
        tagBasedDiscovery: flag,
        policyFile: folder,
      }),
    }),
  }),
  agent: block({
    ...program,
    serverAddress: host,
    serverPort: port,
    socketAliases: z.array(segment),
    hostNetwork: flag,
    maxUnavailable: z.union([z.int().min(1), matching(/^[1-9]\d*%$/, 'a percentage such as 10%')]),
    brokerResources: z.array(
      matching(/^[a-z0-9-]+(\.[a-z0-9-]+)*$/, 'PLURAL or PLURAL.GROUP, in lower case'),
    ),
    extraRules: kubeObjects,
    extraAttestorConfig: text,
    kubeletCertificate: block(limits),
  }),
  csiDriver: block({ ...pod, enabled: flag, registrar: block(container) }),
  kubectl: block(pod),
  registration: block({ enabled: flag, sharedIdentities: flag, settings: registration }),
  mesh: block({
    enabled: flag,
    services: meshServices,
    apis: meshApis,
    workloads: z.record(label, z.union([text, kubeObject])),
    legacySidecars: z.enum(['auto', 'support', 'ignore']),
    queries: flag,
    proxy: block({ image: container.image }),
    cni: block({
      ...limits,
      enabled: flag,
      always: flag,
      repair: flag,
      binDir: folder,
      confDir: folder,
    }),
    webhook: block({
      ...pod,
      replicas: z.int().min(1),
      port,
      hostNetwork: flag,
      imageTag: text,
    }).omit({
      image: true,
    }),
  }),
  oidcDiscovery: block({
    issuer: matching(
      /^(https:\/\/[\w.-]+(:\d{1,5})?(\/[\w./-]*)?)?$/,
      'https://HOST[:PORT][/PATH]',
    ),
    ingress: block({
      enabled: flag,
      className: objectName,
      annotations: textMap,
      tlsSecret: objectName,
    }),
  }).optional(),
  console: block({
    enabled: flag,
    url: matching(/^(https:\/\/[\w.-]+(:\d{1,5})?\/?)?$/, 'https://HOST[:PORT]'),
    from: kubeObjects.min(1),
    oidc: block({
      issuer: matching(/^(https:\/\/[\w.-]+(:\d{1,5})?(\/\S*)?)?$/, 'https://HOST[:PORT][/PATH]'),
      clientID: text,
      allow: z.array(matching(/^[^=]+=.+$/, 'CLAIM=VALUE')),
      scope: text,
      secret: text,
    }),
    extraEnv: kubeObjects,
    extraVolumeMounts: kubeObjects,
    resources: limits.resources,
  }),
  clusters: z.record(
    label,
    block({ namespace: label, registration, mesh: flag, meshServices }).extend({
      kubeconfigSecret: segment,
    }),
  ),
  postgres: block({ secret: text, key: segment }),
  ha: block({ enabled: flag, replicas: z.int().min(2) }),
  hardened: block({
    enabled: flag,
    pepperSecret: segment,
    pepperKeys: z
      .array(matching(/^[a-z]\w*$/, 'a lower-case letter, then letters, digits and underscores'))
      .min(1),
    bindDigests: z.array(
      matching(
        /^(manifest|config):sha256:[0-9a-f]{64}$/,
        'manifest:sha256:HEX or config:sha256:HEX, with 64 lower-case digits',
      ),
    ),
    jobTTLSeconds: z.int().min(0),
  }),
  networkPolicy: block({
    enabled: flag,
    agentsFrom: kubeObjects,
    // Kubernetes treats an empty list as "allow all".
    metricsFrom: kubeObjects.min(1),
    serverIngress: kubeObjects,
    agentIngress: kubeObjects,
  }),
  metrics: block({
    enabled: flag,
    podMonitor: block({
      enabled: flag,
      labels: textMap,
      interval: matching(/^\d+[smh]$/, 'a duration such as 30s, 5m or 1h'),
    }),
  }),
});

/**
 * Returns the content of values.schema.json. Helm quotes a failed pattern and supports no custom
 * message, but reports a failed constant as "value must be '…'". So a value that misses its pattern
 * is compared with the rule's text as a constant.
 */
export const valuesJsonSchema = () =>
  z.toJSONSchema(valuesSchema, {
    target: 'draft-7',
    override({ jsonSchema }) {
      const { pattern, description } = jsonSchema;
      if (pattern === undefined || description === undefined) return;
      const rule = { const: description };
      Object.assign(jsonSchema, { if: { pattern }, else: { ...rule, not: rule } });
      delete jsonSchema.pattern;
      delete jsonSchema.description;
    },
  });
