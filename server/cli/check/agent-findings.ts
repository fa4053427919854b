import { findingsAbout, type Finding } from '../../../common/catalog/finding.ts';
import type { KubeObject } from '../../../common/kube/kube-object.ts';

interface KnownAgents {
  /** The nodes whose agent holds a valid X509-SVID of this server. */
  readonly attested: ReadonlySet<string>;
  readonly banned: ReadonlySet<string>;
  /** The nodes whose agent is connected to any server. Only the mesh records that. */
  readonly connected: ReadonlySet<string> | undefined;
}

const problems = {
  unattested: [
    'missing',
    'the agent has not attested to this server, or its X509-SVID has expired',
    'run "sigil-agent k8s check" there. After a change of the root, restart the DaemonSet sigil-agent',
  ],
  disconnected: [
    'missing',
    'the agent is connected to no server',
    'run "sigil-agent k8s check" there',
  ],
  banned: ['warning', 'the agent is banned', 'remove the node, or evict the agent to lift the ban'],
  lost: ['warning', 'the node does not answer', 'bring the node back, or delete it'],
  starting: ['warning', 'the agent is still starting', 'run this check again in a minute'],
} as const;

/** Compares the agents' pods with what the server knows of their nodes. */
export function agentFindings(
  pods: readonly KubeObject[],
  known: KnownAgents,
  nowMs: number,
): Finding[] {
  const findings = findingsAbout('The agents');
  const running = pods.filter((pod) => nodeOf(pod) !== '' && !pod.metadata.deletionTimestamp);
  return [...Map.groupBy(running, (pod) => findProblem(pod, known, nowMs))].map(
    ([problem, group]) => {
      if (problem === undefined)
        return findings.ok(
          `agents that are ${known.connected ? 'connected' : 'attested'}: ${group.length}`,
        );
      const [outcome, detail, fix] = problems[problem];
      const names = group.map(nodeOf).sort().slice(0, maxNames).join(', ');
      const more = group.length > maxNames ? ` and ${group.length - maxNames} more` : '';
      return findings[outcome]('agents that sync', `Node ${names}${more}: ${detail}`, fix);
    },
  );
}

function findProblem(
  pod: KubeObject,
  known: KnownAgents,
  nowMs: number,
): keyof typeof problems | undefined {
  const node = nodeOf(pod);
  const conditions = (pod.status?.['conditions'] ?? []) as { type: string; status: string }[];
  const is = (type: string) => conditions.some((one) => one.type === type && one.status === 'True');
  if (known.banned.has(node)) return 'banned';
  // Kubernetes withdraws only this condition from the pods of an unreachable node.
  if (is('ContainersReady') && !is('Ready')) return 'lost';
  if (known.attested.has(node) && known.connected?.has(node) !== false) return undefined;
  if (nowMs - Date.parse(pod.metadata.creationTimestamp ?? '') < startMs) return 'starting';
  return known.attested.has(node) ? 'disconnected' : 'unattested';
}

function nodeOf({ spec }: KubeObject): string {
  return (spec?.['nodeName'] as string | undefined) ?? '';
}

const maxNames = 10;
const startMs = 60_000;
