import { z } from 'zod';
import type { Labels } from '../../common/kube/kube-object.ts';
import { sidecar, type MeshMode } from '../sidecar/sidecar.ts';

/** The fields of a pod that the mesh reads. Other fields pass through unchanged. */
export interface PodObject {
  readonly metadata: { readonly labels?: Labels; readonly annotations?: Labels };
  readonly spec?: {
    readonly containers?: readonly Container[];
    readonly initContainers?: readonly Container[];
    readonly volumes?: readonly {
      readonly name: string;
      readonly csi?: { readonly driver: string };
    }[];
    readonly resources?: { readonly requests?: Labels; readonly limits?: Labels };
    readonly imagePullSecrets?: readonly { readonly name: string }[];
    readonly serviceAccountName?: string;
    readonly nodeName?: string;
    readonly nodeSelector?: Labels;
    readonly tolerations?: readonly Toleration[];
    readonly hostNetwork?: boolean;
    readonly os?: { readonly name: string };
    readonly securityContext?: { readonly runAsUser?: number };
  };
}

export interface Container {
  readonly name: string;
  readonly image?: string;
  readonly env?: readonly { readonly name: string; readonly value?: string }[];
  readonly ports?: readonly {
    readonly name?: string;
    readonly containerPort: number;
    readonly protocol?: string;
  }[];
  readonly securityContext?: { readonly runAsUser?: number };
  readonly [member: string]: unknown;
}

export interface Conflict {
  readonly cause: string;
  readonly fix: string;
}

export type Toleration = Readonly<Partial<Record<'key' | 'operator' | 'value' | 'effect', string>>>;

export const meshLabel = 'sigil/mesh';
export const scopeAnnotation = 'sigil/mesh-namespaces';
/** On a Service. */
export const poolAnnotation = 'sigil/pooled-http-ports';
export const scopePattern = /^\s*([-a-z\d]+\s*(,\s*[-a-z\d]+\s*)*)?$/;
export const recordVariable = 'SIGIL_SIDECAR';

/** The pod's creator can write any record. The limits admit every record that a webhook has written. */
const port = z.int().min(1).max(65_535);
const portRanges = z
  .array(z.tuple([port, port]).readonly())
  .max(1024)
  .readonly();
const networks = z
  .array(z.union([z.cidrv4(), z.cidrv6()]))
  .max(256)
  .readonly();
const recordSchema = z.object({
  version: z.string().regex(/^[!-~]{0,64}$/),
  mode: z.enum(['permissive', 'strict']),
  identity: z.string().regex(/^[!-~]{0,2048}$/),
  rules: z.enum(['init', 'cni']),
  /** Inbound ports that take no mTLS. */
  plainPorts: portRanges,
  /** 2 for a sidecar that marks its mTLS and enforces policies; 1 for one of version 0.2. */
  protocol: z.int().default(1),
  /** Those of `plainPorts` that bypass the sidecar. The others are plaintext only while protocol 1 sidecars run. */
  excludedPorts: portRanges.default([]),
  /** Ports of a strict pod that also accept plaintext clients. */
  permissivePorts: portRanges.default([]),
  /** Ports whose requests the sidecar reads. */
  httpPorts: z.array(port).max(sidecar.maxHttpPorts).readonly().default([]),
  /** Present when the pod has HTTP ports, which its sidecar drains when the pod starts to terminate. */
  drainSecret: z
    .string()
    .regex(/^[\da-f]{32}$/)
    .optional(),
  /** True when the pod accepts no connection before the agent has sent its policies. */
  waitsForPolicy: z.boolean().default(false),
  /** Present when the sidecar also verifies callers of federated trust domains. */
  isFederated: z.literal(true).optional(),
  /** Outbound calls to these ports and networks bypass the sidecar. */
  bypassPorts: portRanges,
  bypassNetworks: networks,
  /** If present, a call to any other network must start with TLS. */
  plaintextNetworks: networks.optional(),
  /** By `CONTAINER/PROBE`: each probe's target before the webhook pointed it at the sidecar. */
  originals: z.record(z.string(), z.record(z.string(), z.unknown())),
});

/** Linux starts no program with a longer variable. */
const maxRecordLength = 128 * 1024;

/** What the webhook did to a pod. It is stored in an environment variable of the sidecar, because an annotation can be edited or dropped. */
export type SidecarRecord = z.output<typeof recordSchema>;

export function findRecord({ spec }: PodObject): SidecarRecord | undefined {
  const proxy = spec?.initContainers?.find(({ name }) => name === sidecar.container);
  const text = proxy?.env?.find(({ name }) => name === recordVariable)?.value;
  if (text === undefined || text.length > maxRecordLength) return undefined;
  try {
    return recordSchema.parse(JSON.parse(text));
  } catch {
    // The pod's creator can put anything in the variable.
    return undefined;
  }
}

export function findMode(labels: Labels | undefined): MeshMode | undefined {
  const value = labels?.[meshLabel];
  return value === 'permissive' || value === 'strict' ? value : undefined;
}

/**
 * Returns the error for an invalid mesh label. The webhook then refuses every pod, so that none starts without mTLS
 * by mistake.
 */
export function findLabelError(namespace: string, labels: Labels | undefined): string | undefined {
  const value = labels?.[meshLabel] ?? 'disabled';
  if (value === 'disabled' || findMode(labels) !== undefined) return undefined;
  return `label ${meshLabel} of namespace ${namespace} must be permissive, strict or disabled, not ${JSON.stringify(value)}`;
}

/** Returns true for a system namespace. The webhook skips these, and its own namespace. */
export function isSystemNamespace(name: string): boolean {
  return /^kube-|^openshift(-|$)/.test(name);
}

/** Returns why a pod in a labelled namespace gets no sidecar, or undefined if it gets one. */
export function findExemption({ metadata, spec }: PodObject): string | undefined {
  if (spec?.hostNetwork === true)
    return 'it uses hostNetwork, where the rules would redirect the whole node';
  if (metadata.labels?.[meshLabel] === 'disabled') return `it has the label ${meshLabel}=disabled`;
  if (metadata.annotations?.['kubernetes.io/config.mirror'] !== undefined)
    return 'it is a static pod';
  return [spec?.os?.name, spec?.nodeSelector?.['kubernetes.io/os']].includes('windows')
    ? 'it runs on Windows'
    : undefined;
}

/** Returns why a sidecar cannot work beside the pod's own containers, and the change that would let it. */
export function findConflict({ spec = {} }: PodObject): Conflict | undefined {
  const { containers = [], initContainers = [], securityContext } = spec;
  for (const container of [...containers, ...initContainers]) {
    const { name } = container;
    if (name === sidecar.container) continue;
    if (['istio-proxy', 'linkerd-proxy', 'consul-dataplane'].includes(name))
      return { cause: `container ${name} belongs to another mesh`, fix: 'leave that mesh' };
    if ((container.securityContext?.runAsUser ?? securityContext?.runAsUser) === sidecar.uid) {
      const cause = `container ${name} runs as user ${sidecar.uid}, whose connections bypass the sidecar`;
      return { cause, fix: 'choose another runAsUser' };
    }
    const taken = tcpPortsOf(container).find(({ containerPort }) => isSidecarPort(containerPort));
    if (taken !== undefined) {
      const cause = `port ${taken.containerPort} of container ${name} is a port of the sidecar`;
      return { cause, fix: 'choose another port' };
    }
  }
  return undefined;
}

/** Returns the namespace's Pod Security level if it forbids the init container that sets the rules. */
export function findRestrictiveLevel(labels: Labels | undefined): string | undefined {
  const level = labels?.['pod-security.kubernetes.io/enforce'];
  return level === 'privileged' ? undefined : level;
}

export function isSidecarPort(port: number): boolean {
  const { outbound, inbound, rulesCheck, last } = sidecar.ports;
  return port === outbound || port === inbound || (port >= rulesCheck && port <= last);
}

export function tcpPortsOf({ ports = [] }: Container) {
  return ports.filter(({ protocol = 'TCP' }) => protocol === 'TCP');
}
