import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { projectRoot } from '../harness/project.ts';
import { object, workload } from '../mesh/objects.ts';
import { folderOf } from './peers.ts';

/** The port on which Istio's bootstrap serves Envoy's metrics with mTLS, from the secrets `default` and `ROOTCA`. */
export const mtlsPort = 15091;

/** Returns a workload whose only container is Istio's proxy without istiod, with the volume of docs/istio.md. */
export function istioWorkload(key: string): object[] {
  const page = readFileSync(join(projectRoot, 'docs/istio.md'), 'utf8');
  const template = /sigil: \|\n([^]*?) *```/.exec(page)?.[1] ?? '';
  const { spec } = parse(template) as { spec: { volumes: object[] } };
  // Istio's Envoy opens no port before istiod has answered, unless the wait has a limit.
  const briefly = { initial_fetch_timeout: '0.1s' };
  const override = { dynamic_resources: { lds_config: briefly, cds_config: briefly } };
  const env = {
    // Otherwise pilot-agent calls the metadata services of three clouds.
    CLOUD_PLATFORM: 'none',
    ENVOY_SECURE_METRICS_PORT: String(mtlsPort),
    ISTIO_BOOTSTRAP: '/istio/envoy_bootstrap.json',
    ISTIO_BOOTSTRAP_OVERRIDE: '/override/bootstrap.json',
    PROXY_CONFIG: '{ discoveryAddress: "127.0.0.1:15010", controlPlaneAuthPolicy: NONE }',
  };
  const mounts = {
    'workload-socket': '/var/run/secrets/workload-spiffe-uds',
    'credential-socket': '/var/run/secrets/credential-uds',
    'istio-envoy': '/etc/istio/proxy',
    istio: '/istio',
    override: '/override',
  };
  const proxy = {
    name: 'istio-proxy',
    image: 'localhost/envoy:test',
    imagePullPolicy: 'Never',
    command: ['/istio/pilot-agent', 'proxy', 'sidecar', '--concurrency=1'],
    env: Object.entries(env).map(([name, value]) => ({ name, value })),
    volumeMounts: Object.entries(mounts).map(([name, mountPath]) => ({ name, mountPath })),
    securityContext: { runAsUser: 1337 },
  };
  const volumes = [
    ...spec.volumes,
    { name: 'credential-socket', emptyDir: {} },
    { name: 'istio-envoy', emptyDir: {} },
    { name: 'istio', hostPath: { path: folderOf('pilot-agent') } },
    { name: 'override', configMap: { name: key.split('/')[1] } },
  ];
  return [
    { ...object('ConfigMap', key), data: { 'bootstrap.json': JSON.stringify(override) } },
    ...workload(key, [proxy], { pod: { volumes } }),
  ];
}
