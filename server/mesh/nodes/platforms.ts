// Recognizes, by its Node objects, each platform of docs/platforms.md that the installer of the CNI plugin cannot see.
import type { ClusterReader, Finding } from '../../../common/catalog/finding.ts';
import type { KubeObject, Labels } from '../../../common/kube/kube-object.ts';
import { listAll } from './list-all.ts';

interface Platform extends Pick<Finding, 'what' | 'detail' | 'fix'> {
  readonly matches: (node: ReturnType<typeof readNode>) => boolean;
}

/** Returns what each Linux node's platform lacks. Rejects if the nodes cannot be listed. */
export async function findPlatformProblems(api: ClusterReader, signal: AbortSignal) {
  const found = [];
  for await (const object of listAll(api, '/api/v1/nodes', {}, signal)) {
    const node = readNode(object);
    if (node.labels['kubernetes.io/os'] === 'windows') continue;
    for (const { matches, ...problem } of platforms)
      if (matches(node)) found.push({ node: node.name, problem });
  }
  return found;
}

interface NodeStatus {
  readonly allocatable?: Labels;
  readonly nodeInfo?: { readonly containerRuntimeVersion?: string };
  readonly runtimeHandlers?: readonly { readonly name?: string }[];
}

function readNode({ metadata: { name, labels = {} }, spec = {}, status = {} }: KubeObject) {
  const { providerID = '', podCIDR } = spec as { providerID?: string; podCIDR?: string };
  const { allocatable = {}, nodeInfo, runtimeHandlers = [] }: NodeStatus = status;
  const runtime = nodeInfo?.containerRuntimeVersion ?? '';
  const handlers = runtimeHandlers.map((one) => one.name ?? '');
  return { name, labels, providerID, podCIDR, allocatable, runtime, handlers };
}

const platforms: readonly Platform[] = [
  {
    matches: ({ name, labels }) =>
      name.startsWith('gk3-') || labels['eks.amazonaws.com/compute-type'] === 'fargate',
    what: 'nodes that allow an agent',
    detail: 'GKE Autopilot and AWS Fargate allow no agent with host paths, so pods get no identity',
    fix: 'run meshed pods on ordinary nodes',
  },
  {
    matches: ({ labels, handlers }) =>
      'katacontainers.io/kata-runtime' in labels ||
      'sandbox.gke.io/runtime' in labels ||
      handlers.some((name) => /^(kata|runsc|gvisor)/.test(name)),
    what: "pods that share the node's kernel",
    detail: 'the sidecar of a pod that runs in Kata or gVisor gets no identity',
    fix: 'give pods of those runtime classes the label sigil/mesh=disabled',
  },
  {
    matches: ({ runtime }) => /^(docker|cri-o):/.test(runtime),
    what: 'containerd as the runtime',
    detail:
      "the CNI plugin needs a pod's annotations, which cri-dockerd does not pass to it, and CRI-O is untested. Pods that need the plugin may not start",
    fix: 'use containerd, or only namespaces of the Pod Security level privileged',
  },
  {
    matches: ({ labels }) => 'node.openshift.io/os_id' in labels,
    what: 'a CNI plugin on OpenShift',
    detail: 'there is none, so an init container sets the rules of each meshed pod',
    fix: 'set openshift=true, and give meshed pods an SCC that allows root, NET_ADMIN and user 1337',
  },
  {
    matches: ({ allocatable }) => Number(allocatable['vpc.amazonaws.com/pod-eni']) > 0,
    what: 'probes that pass security groups',
    detail:
      "a meshed pod with a security group of its own does not start unless the kubelet reaches its sidecar's ports",
    fix: "allow TCP 15020 to 15036 from the nodes' security group",
  },
  {
    // With an overlay network, each node has a range of its own.
    matches: ({ providerID, podCIDR }) => /^(aws|azure):/.test(providerID) && !podCIDR,
    what: 'a subnet that only pods use',
    detail:
      'pods may share their subnet with other hosts, such as databases. During a long outage of the agent, a first call to such a host can fail',
    fix: "list those hosts' addresses in the annotation sigil/exclude-outbound-networks",
  },
];
