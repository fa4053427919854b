import { compactYaml } from '../sidecar/compact-yaml.ts';
import { sidecar } from '../sidecar/sidecar.ts';
import { sidecarBootstrap, type SidecarOptions } from '../sidecar/sidecar-bootstrap.ts';
import { drainPath } from '../sidecar/status-listeners.ts';
import { keyFolderOf, type ChosenApi } from './outside-apis.ts';
import { recordVariable, type Container, type SidecarRecord } from './pod-spec.ts';

export const redirectContainerName = 'sigil-redirect';
export const socketVolumeName = 'sigil-socket';
export const socketFolder = '/run/sigil';

/** The arguments and variables of `mesh/cni/sigil-redirect`. */
interface RedirectOptions {
  readonly args: readonly string[];
  /** All but SIGIL_POD_IPS, which is not known before the pod runs. */
  readonly variables: Readonly<Record<string, string>>;
  readonly keepsClientAddress: boolean;
}

export function redirectContainer(
  image: string,
  redirect: RedirectOptions,
  resources: object,
): Container {
  const securityContext = {
    ...confined,
    runAsUser: 0,
    runAsNonRoot: false,
    capabilities: { drop: ['ALL'], add: ['NET_ADMIN'] },
  };
  return {
    name: redirectContainerName,
    ...common(image, resources),
    command: ['sigil-redirect'],
    args: redirect.args,
    env: [
      ...Object.entries(redirect.variables).map(([name, value]) => ({ name, value })),
      ...(redirect.keepsClientAddress ? [fromPod('SIGIL_POD_IPS', 'status.podIPs')] : []),
    ],
    securityContext,
  };
}

export function proxyContainer(
  image: string,
  envoy: Omit<SidecarOptions, 'podAddress' | 'apis'> & { readonly apis: readonly ChosenApi[] },
  record: SidecarRecord,
  envoyArguments: readonly string[],
  resources: object,
): Container {
  // Kubernetes expands $(NAME) in arguments. Escape every $, then insert ours at a placeholder with a space, which no path contains.
  const bootstrap = compactYaml(sidecarBootstrap({ ...envoy, podAddress: 'pod address' }))
    .replaceAll('$', () => '$$')
    .replaceAll('pod address', '$(POD_IP)');
  const probe = { httpGet: { path: '/ready', port: sidecar.ports.rulesCheck }, timeoutSeconds: 3 };
  const securityContext = {
    ...confined,
    runAsUser: sidecar.uid,
    runAsGroup: sidecar.uid,
    runAsNonRoot: true,
  };
  return {
    name: sidecar.container,
    ...common(image, resources),
    restartPolicy: 'Always',
    command: ['envoy'],
    args: [
      ...envoyArguments,
      '--service-node',
      '$(POD_NAMESPACE)/$(POD_NAME)',
      '--config-yaml',
      bootstrap,
    ],
    env: [
      { name: recordVariable, value: JSON.stringify(record) },
      fromPod('POD_NAME', 'metadata.name'),
      fromPod('POD_NAMESPACE', 'metadata.namespace'),
      fromPod('POD_IP', 'status.podIP'),
    ],
    ports: [{ name: 'sigil-status', containerPort: sidecar.ports.status }],
    // The pod's own containers wait for this probe. It retries for a day, because a restart would not speed up the rules or the identity.
    startupProbe: { ...probe, periodSeconds: 1, failureThreshold: 86_400 },
    // The application's probes pass through it, so a hung sidecar would restart the application for ever.
    livenessProbe: { ...probe, timeoutSeconds: 20, periodSeconds: 30, failureThreshold: 4 },
    // The kubelet runs this hook when the pod starts to terminate, and stops the sidecar only after the application.
    lifecycle: record.drainSecret && {
      preStop: { httpGet: { path: drainPath(record.drainSecret), port: sidecar.ports.status } },
    },
    securityContext,
    volumeMounts: [
      { name: socketVolumeName, mountPath: socketFolder, readOnly: true },
      ...envoy.apis.flatMap(({ name, secret }) =>
        secret ? { name: keyVolumeName(name), mountPath: keyFolderOf(name), readOnly: true } : [],
      ),
    ],
  };
}

/** Returns the volumes that only the sidecar mounts: the agent's socket, and the Secrets of static keys. */
export function sidecarVolumes(driver: string, apis: readonly ChosenApi[]) {
  const keys = apis.flatMap(({ name, secret: secretName }) =>
    secretName
      ? { name: keyVolumeName(name), secret: { secretName, items: [{ key: 'key', path: 'key' }] } }
      : [],
  );
  return [{ name: socketVolumeName, csi: { driver, readOnly: true } }, ...keys];
}

function keyVolumeName(api: string): string {
  return `sigil-key-${api}`;
}

function fromPod(name: string, fieldPath: string) {
  return { name, valueFrom: { fieldRef: { apiVersion: 'v1', fieldPath } } };
}

function common(image: string, resources: object) {
  return {
    image,
    imagePullPolicy: 'IfNotPresent',
    terminationMessagePolicy: 'FallbackToLogsOnError',
    resources,
  };
}

const confined = {
  allowPrivilegeEscalation: false,
  readOnlyRootFilesystem: true,
  capabilities: { drop: ['ALL'] },
  seccompProfile: { type: 'RuntimeDefault' },
};
