import { anyPort, PodAccess } from '../../../mesh/access/pod-access.ts';
import {
  portsText,
  hasPort,
  type MeshMode,
  type PortRange,
} from '../../../mesh/sidecar/sidecar.ts';
import type { Pod } from '../model/facts.ts';
import type { ReportObjects } from '../model/mesh-objects.ts';
import { findMode, isSystemNamespace, meshLabel } from '../../../mesh/webhook/pod-spec.ts';
import { webhookName } from '../../../mesh/webhook/trust.ts';
import type { Policy } from '../policy/resolve-policy.ts';
import { selecting } from '../policy-report/selecting.ts';
import { refusalMessage, type SidecarStates } from '../policy-report/sidecar-states.ts';

export const meshStatusReasons = [
  'WrongLabel',
  'NotInjected',
  'LeftOut',
  'NoIdentity',
  'Waiting',
  'OtherMode',
  'OldSidecar',
  'InMesh',
] as const;

export interface PodMeshStatus {
  readonly reason: (typeof meshStatusReasons)[number];
  readonly message: string;
}

interface MeshContext {
  readonly objects: ReportObjects;
  readonly callers: { readonly blocked: ReadonlySet<string> };
  readonly sidecars: Pick<SidecarStates, 'find'>;
  /** The version of this server. */
  readonly version: string;
  /** True when the agent of the node watches this server's table. */
  isServed(node: string): boolean;
}

/** Returns undefined for a pod that neither is in the mesh nor should be. */
export function findMeshStatus(mesh: MeshContext, pod: Pod): PodMeshStatus | undefined {
  const { labelError } = mesh.objects.namespaces.get(pod.namespace) ?? {};
  const wanted = wantedMode(mesh.objects, pod);
  if (labelError !== undefined && findNamespaceExemption(mesh.objects, pod.namespace) === undefined)
    return {
      reason: 'WrongLabel',
      message: `${labelError}; new pods are refused until it is fixed`,
    };
  const { sidecar } = pod;
  if (sidecar === undefined) {
    if (wanted === undefined) return undefined;
    const exemption = pod.exemption ?? findNamespaceExemption(mesh.objects, pod.namespace);
    if (exemption !== undefined)
      return { reason: 'LeftOut', message: `no sidecar, because ${exemption}` };
    if (pod.conflict !== undefined) {
      const { cause, fix } = pod.conflict;
      return { reason: 'NotInjected', message: `no sidecar, because ${cause}; ${fix}` };
    }
    return {
      reason: 'NotInjected',
      message: `no sidecar: the pod was made before the label ${meshLabel}=${wanted} or without the webhook; restart it`,
    };
  }
  if (pod.node === '') return { reason: 'Waiting', message: 'the pod is not scheduled' };
  const ids = mesh.objects.idsOf(pod);
  if (ids.length === 0) {
    return {
      reason: 'NoIdentity',
      message: `the sidecar asks for ${sidecar.identity}, which registration does not give it; see "sigil-server entry explain -pod ${pod.key}"`,
    };
  }
  if (ids.every((id) => mesh.callers.blocked.has(id)))
    return {
      reason: 'NoIdentity',
      message: `its identity is blocked, so its calls are refused and it gets no new X509-SVID; "sigil unblock ${ids[0]}" lifts that`,
    };
  const refusal = mesh.sidecars.find(pod)?.refusal;
  if (refusal) return { reason: 'Waiting', message: refusalMessage(refusal) };
  if (!sidecar.hasStarted && !pod.isTerminating)
    return {
      reason: 'Waiting',
      message: `the sidecar has not started: ${pod.sidecarFailure ?? waitingCause(mesh, pod)}`,
    };
  if (sidecar.mode !== wanted) {
    return {
      reason: 'OtherMode',
      message: `the sidecar is ${sidecar.mode}, ${wanted !== undefined && findMode(pod.labels) ? "the pod's label" : 'the namespace'} is ${wanted ?? 'not labelled'}; restart the pod`,
    };
  }
  if (sidecar.protocol === 1 && !mesh.objects.supportsLegacySidecars)
    return {
      reason: 'OldSidecar',
      message: `${sidecar.mode}, injected by version 0.2; its calls to permissive pods can fail, because legacy_sidecars is off; restart the pod`,
    };
  if (sidecar.version !== mesh.version)
    return {
      reason: 'OldSidecar',
      message: `${sidecar.mode}, injected by version ${sidecar.version}`,
    };
  // Nothing tells the server whether a workload runs, or with which copy of its file.
  const agent = mesh.isServed(pod.node) ? '' : '; its agent is not connected to this server';
  const source = pod.isExternal ? `, according to its MeshWorkload${agent}` : '';
  return {
    reason: 'InMesh',
    message: `${sidecar.mode}, as ${[...new Set(ids)].join(' or ')}${source}`,
  };
}

/** Returns the mode that a new copy of the pod would get. Its own label counts only in a labelled namespace. */
export function wantedMode({ namespaces }: ReportObjects, pod: Pod): MeshMode | undefined {
  if (pod.isExternal) return pod.sidecar?.mode;
  const ofNamespace = namespaces.get(pod.namespace)?.mode;
  return ofNamespace && (findMode(pod.labels) ?? ofNamespace);
}

/** Describes the ports on which a pod accepts plaintext, by its mode and by these policies; empty if there are none. */
export function plainAccess(pod: Pod, policies: readonly Policy[]): string {
  return describePorts(new PodAccess(pod, selecting(policies, pod.labels)).plaintextPorts);
}

export function describePorts(ports: readonly PortRange[]): string {
  if (hasPort(ports, anyPort)) return 'all ports';
  return ports.length === 0 ? '' : `ports ${portsText(ports)}`;
}

/** Returns the UDP and SCTP ports that the pod declares or that its Services lead to. No sidecar sees their traffic. */
export function unprotectedPorts(objects: ReportObjects, pod: Pod): string[] {
  return [...new Set([pod, ...objects.servicesOf(pod)].flatMap(({ otherPorts }) => otherPorts))]
    .slice(0, maxListedPorts)
    .sort();
}

/** Returns why no pod of a namespace gets a sidecar, whatever its label. */
export function findNamespaceExemption(
  { services }: ReportObjects,
  name: string,
): string | undefined {
  return isSystemNamespace(name) || services.has(`${name}/${webhookName}`)
    ? "it is in a system namespace, or in Sigil's own"
    : undefined;
}

function waitingCause(mesh: MeshContext, { node, addresses, sidecar }: Pod): string {
  if (addresses.length === 0) return 'the pod has no volume or no network yet; see its events';
  if (!mesh.isServed(node))
    return `it needs its identity and the table from the agent of node ${node}, which does not follow this server`;
  return sidecar?.rules === 'cni'
    ? `if its probe of port 15020 stays refused, the rules are missing: see what "sigil-server k8s check" says about node ${node}, then delete the pod unless it is replaced${otherCauses}`
    : `see the logs of its containers sigil-redirect and sigil-proxy${otherCauses}`;
}

const otherCauses = "; a security group may also block the probe, or SELinux the agent's socket";
const maxListedPorts = 1_024;
