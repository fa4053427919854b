// What the cluster test deploys. All of it passes Pod Security "restricted".
import { readFileSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';

const source = stripTypeScriptTypes(
  readFileSync(new URL('application.ts', import.meta.url), 'utf8'),
);
const confined = {
  imagePullPolicy: 'Never',
  securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
};
const resources = { requests: { cpu: '50m' } };
/** Probe settings lenient enough that a starved machine does not take a pod out of its Service. */
export const lenientProbe = { periodSeconds: 2, timeoutSeconds: 20, failureThreshold: 200 };

export const application = {
  ...confined,
  name: 'app',
  image: 'localhost/sigil-agent:test',
  command: ['node', '--input-type=module', '-e', source],
  resources,
  readinessProbe: { ...lenientProbe, httpGet: { port: 8080 } },
};

export const mariadb = {
  ...confined,
  name: 'app',
  image: 'localhost/mariadb:test',
  resources,
  readinessProbe: { ...lenientProbe, tcpSocket: { port: 3306 } },
};

export function box(
  script = 'hostname >/tmp/index.html; exec httpd -f -p 8080 -h /tmp',
  name = 'app',
) {
  return { ...confined, name, image: 'localhost/testbed/box:1', command: ['sh', '-c', script] };
}

export function object(kind: string, key: string, spec?: object, more: object = {}) {
  const [name, namespace] = key.split('/').reverse();
  const apiVersion =
    { Deployment: 'apps/v1', StatefulSet: 'apps/v1', Job: 'batch/v1' }[kind] ?? 'v1';
  return { apiVersion, kind, metadata: { name, namespace, ...more }, spec };
}

/** Returns a policy that lets only these callers reach the pods whose label `app` is its name. */
export function enforcingPolicy(key: string, ...from: readonly object[]) {
  const podSelector = { matchLabels: { app: key.slice(key.indexOf('/') + 1) } };
  const policy = object('MeshPolicy', key, { podSelector, mode: 'Enforce', rules: [{ from }] });
  return { ...policy, apiVersion: 'sigil.dev/v1alpha1' };
}

export function namespace(name: string, level: string, mode?: string) {
  const labels = { 'pod-security.kubernetes.io/enforce': level, 'sigil/mesh': mode };
  return [
    object('Namespace', name, undefined, { labels }),
    object('ServiceAccount', `${name}/job`),
  ];
}

export function podSpec(containers: readonly object[], more: object = {}) {
  const securityContext = {
    runAsNonRoot: true,
    runAsUser: 999,
    seccompProfile: { type: 'RuntimeDefault' },
  };
  return {
    containers,
    securityContext,
    serviceAccountName: 'job',
    automountServiceAccountToken: false,
    terminationGracePeriodSeconds: 1,
    ...more,
  };
}

interface WorkloadOptions {
  readonly port?: number;
  readonly pod?: object;
  readonly annotations?: object;
  /** Makes a StatefulSet with a headless Service. */
  readonly replicas?: number;
}

/** Returns a service account, a Deployment and a Service with the same name. */
export function workload(
  key: string,
  containers: readonly object[],
  { port = 8080, pod, annotations, replicas }: WorkloadOptions = {},
) {
  const app = key.slice(key.indexOf('/') + 1);
  const template = {
    metadata: { labels: { app }, annotations },
    spec: podSpec(containers, { serviceAccountName: app, ...pod }),
  };
  const spec = { selector: { matchLabels: { app } }, template };
  return [
    object('ServiceAccount', key),
    object('Service', key, {
      selector: { app },
      ports: [{ port }],
      ...(replicas && { clusterIP: 'None' }),
    }),
    replicas === undefined
      ? object('Deployment', key, spec)
      : object('StatefulSet', key, {
          ...spec,
          replicas,
          serviceName: app,
          podManagementPolicy: 'Parallel',
        }),
  ];
}

/** web calls orders on the other node. */
export function pair(inNamespace: string, annotationsOfWeb: object = {}) {
  return Object.entries({ orders: 'n2', web: 'n1' }).flatMap(([name, node]) =>
    workload(`${inNamespace}/${name}`, [application], {
      annotations: { 'sigil/proxy-cpu': '200m', ...(name === 'web' && annotationsOfWeb) },
      pod: { nodeSelector: { 'kubernetes.io/hostname': node }, terminationGracePeriodSeconds: 30 },
    }),
  );
}
