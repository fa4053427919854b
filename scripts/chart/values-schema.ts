import { z } from 'zod';

/** Every key is optional, because Helm removes those that are set to null. */
const block = (shape: z.ZodRawShape) => z.strictObject(shape).partial();
const text = z.string();
const flag = z.boolean();
const texts = z.array(text);
const textMap = z.record(text, text);
const port = z.int().min(1).max(65_535);
const label = text.regex(/^[a-z0-9]([a-z0-9-]{0,53}[a-z0-9])?$/);
const segment = text.regex(/^[A-Za-z0-9][\w.-]*$/);
const host = text.regex(/^[\w.:[\]-]*$/);
const registry = text.regex(/^([\w.:-]+(\/[\w.-]+)*)?$/);
const folder = text.regex(/^(\/[\w.-]+)*$/);
const tag = text.regex(/^[\w.-]*(@sha256:[0-9a-f]{64})?$/);

/** A type of Kubernetes: the API server checks what is in it. */
const foreign = z.looseObject({});
const foreigns = z.array(foreign);
const quantities = z.record(text, z.union([text, z.number()]));

const limits = {
  resources: block({ requests: quantities, limits: quantities }),
  securityContext: foreign,
};
/** What the template sigil.container reads. */
const container = {
  ...limits,
  image: block({
    registry,
    repository: registry.min(1),
    tag,
    digest: text.regex(/^(sha256:[0-9a-f]{64})?$/),
  }),
};
/** That, and what sigil.pod and sigil.podMetadata read. */
const pod = {
  ...container,
  podLabels: textMap,
  podAnnotations: textMap,
  podSecurityContext: foreign,
  priorityClassName: text,
  nodeSelector: textMap,
  affinity: block({ nodeAffinity: foreign, podAffinity: foreign, podAntiAffinity: foreign }),
  tolerations: foreigns,
  topologySpreadConstraints: foreigns,
};
const program = {
  ...pod,
  extraConfig: text,
  extraPlugins: text,
  extraEnv: foreigns,
  extraVolumes: foreigns,
  extraVolumeMounts: foreigns,
};
const registration = block({
  dry_run: flag,
  service_accounts: flag,
  account_id_template: text,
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
});

/** The source of the chart's values.schema.json. */
export const valuesSchema = z.strictObject({
  // Helm hands it to every chart that is part of another.
  global: foreign.optional(),
  trustDomain: text.regex(/^[a-z0-9._-]{1,255}$/),
  clusterName: segment,
  logLevel: z.enum(['', 'DEBUG', 'INFO', 'WARN', 'ERROR']),
  commonLabels: textMap,
  kubeletDir: text.regex(/^(\/[\w.-]+)+$/),
  openshift: flag,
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
    persistence: block({ enabled: flag, size: text.regex(/^[\d.]+[MGT]i?$/), storageClass: text }),
    service: block({
      type: z.enum(['ClusterIP', 'NodePort', 'LoadBalancer']),
      annotations: textMap,
    }),
    serviceAccountAnnotations: textMap,
    upstreamSpire: block({ address: host, port }),
  }),
  agent: block({
    ...program,
    serverAddress: host,
    serverPort: port,
    socketAliases: z.array(segment),
    maxUnavailable: z.union([z.int().min(1), text.regex(/^[1-9]\d*%$/)]),
    extraAttestorConfig: text,
    kubeletCertificate: block(limits),
  }),
  csiDriver: block({ ...pod, enabled: flag, registrar: block(container) }),
  kubectl: block(pod),
  registration: block({ enabled: flag, sharedIdentities: flag, settings: registration }),
  mesh: block({
    enabled: flag,
    services: z.record(
      text.regex(/^[-a-z\d]+\/[-a-z\d]+$/),
      z.strictObject({ spiffe_ids: texts.min(1), addresses: texts.optional() }),
    ),
    proxy: block({ image: container.image }),
    cni: block({ ...limits, enabled: flag, always: flag, binDir: folder, confDir: folder }),
    webhook: block({ ...pod, replicas: z.int().min(1), port, hostNetwork: flag }).omit({
      image: true,
    }),
  }),
  console: block({
    enabled: flag,
    url: text.regex(/^(https:\/\/[\w.-]+(:\d{1,5})?\/?)?$/),
    from: foreigns.min(1),
    oidc: block({
      issuer: text.regex(/^(https:\/\/[\w.-]+(:\d{1,5})?(\/\S*)?)?$/),
      clientID: text,
      allow: z.array(text.regex(/^[^=]+=.+$/)),
      scope: text,
      secret: text,
    }),
    resources: limits.resources,
  }),
  clusters: z.record(
    label,
    block({ namespace: label, registration, mesh: flag }).extend({ kubeconfigSecret: segment }),
  ),
  postgres: block({ secret: text, key: segment }),
  ha: block({ enabled: flag, replicas: z.int().min(2) }),
  hardened: block({
    enabled: flag,
    pepperSecret: segment,
    pepperKeys: z.array(text.regex(/^[a-z]\w*$/)).min(1),
    bindDigests: z.array(text.regex(/^(manifest|config):sha256:[0-9a-f]{64}$/)),
    jobTTLSeconds: z.int().min(0),
  }),
  networkPolicy: block({
    enabled: flag,
    agentsFrom: foreigns,
    // To Kubernetes an empty list means everybody.
    metricsFrom: foreigns.min(1),
    serverIngress: foreigns,
  }),
  metrics: block({
    enabled: flag,
    podMonitor: block({ enabled: flag, labels: textMap, interval: text.regex(/^\d+[smh]$/) }),
  }),
});
