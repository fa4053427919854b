// The text output of the mesh commands.
import type {
  CallVerdict,
  MeshConnection,
  MeshPod,
  NamespaceFinding,
  PolicyStatusResponse,
} from '../../../common/rpc/services/server-mesh.ts';
import { oneLine } from '../../../common/text/one-line.ts';

export function statusText(pods: readonly MeshPod[]): string {
  if (pods.length === 0) return 'No pod has a sidecar or a namespace with the label sigil/mesh.\n';
  const lines = pods.map((pod) => {
    const unprotected = pod.unprotected_ports.join(', ');
    const details = [
      pod.accepts_plain && `accepts plaintext clients on ${pod.accepts_plain}`,
      unprotected && `unprotected, because the mesh covers only TCP: ${unprotected}`,
      pod.hides_client_address
        ? "the application sees its pod's own address in place of each client's"
        : '',
      pod.policy_warning,
    ];
    const envoy = pod.envoy_version && ` (Envoy ${pod.envoy_version})`;
    return withDetails(`${pod.pod}: ${pod.reason}: ${pod.message}${envoy}`, details);
  });
  const count = (field: 'mode' | 'accepts_plain' | 'unprotected_ports') =>
    pods.filter((pod) => pod[field].length > 0).length;
  const noun = pods.every(({ workload }) => workload.includes('/MeshWorkload/'))
    ? 'Workloads'
    : 'Pods';
  const exposed =
    count('unprotected_ports') === 0
      ? ''
      : ` With unprotected UDP or SCTP ports: ${count('unprotected_ports')}.`;
  return `${lines.sort().join('')}${noun}: ${pods.length}. With a sidecar: ${count('mode')}. Accepting plaintext clients: ${count('accepts_plain')}.${exposed}\n`;
}

export function blocksText(ids: readonly string[]): string {
  return ids.length === 0 ? '' : withDetails('Blocked until "sigil unblock":', ids);
}

/** Formats connections. `by` selects whether each end is shown as its pod or as its workload. */
export function connectionsText(
  all: readonly MeshConnection[],
  by: 'name' | 'workload' = 'name',
): string {
  const nameOf = (end: MeshConnection['from']) =>
    [end?.[by], end?.name, end?.spiffe_id].find(Boolean) ?? '(no known pod)';
  const lines = all.map(
    ({ from, to, port, outcome, detail, count, policy, last_seen_ms: lastMs }) => {
      const ids = [from?.spiffe_id, to?.spiffe_id].filter(Boolean).join(' -> ');
      return withDetails(
        `${nameOf(from)} -> ${nameOf(to)}:${port}: ${outcome}${detail && ` (${detail})`}, count ${count}, last ${timeText(lastMs)}`,
        [outcome === 'mtls' || outcome === 'denied' ? ids : '', policy ? policyLine(policy) : ''],
      );
    },
  );
  return lines.join('') || 'No connection was reported yet. A report takes up to ten seconds.\n';
}

export function verdictsText(verdicts: readonly CallVerdict[]): string {
  return verdicts
    .map(({ via, outcome, message, policies }) =>
      withDetails(`By ${via}`, [`${outcome}: ${message}`, ...policies.map(policyLine)]),
    )
    .join('');
}

export function findingsText(findings: readonly NamespaceFinding[]): string {
  const lines = findings.map(({ breaks, subject, message, fix }) =>
    withDetails(`${headings[breaks] ?? breaks}: ${subject}: ${message}`, [`fix: ${fix}`]),
  );
  const count = (breaks: string) => findings.filter((one) => one.breaks === breaks).length;
  return `${lines.join('')}Problems with either label: ${count('permissive')}. Only with strict: ${count('strict')}. Notes: ${count('note')}.\n`;
}

export function policyStatusText(status: PolicyStatusResponse): string {
  const { enforced, error, waiting, policies } = status;
  const lines = policies.map(({ namespace, name, reason, message, errors, warnings }) =>
    withDetails(
      `${namespace ? `${namespace}/` : 'ClusterMeshPolicy '}${name}: ${reason}: ${message}`,
      [...errors.map((one) => `error: ${one}`), ...warnings.map((one) => `warning: ${one}`)],
    ),
  );
  const verdict = enforced
    ? 'Every sidecar has accepted the present policies.'
    : 'The present policies do not hold everywhere.';
  return lines.join('') + withDetails(verdict, [error, ...waiting]);
}

function policyLine({ outcome, message }: CallVerdict['policies'][number]): string {
  return `policy: ${outcome}: ${message}`;
}

export function timeText(ms: number): string {
  return new Date(ms).toISOString().replace(/\.\d+/, '');
}

export function withDetails(line: string, details: readonly string[]): string {
  return `${[line, ...details.filter(Boolean)].map(oneLine).join('\n  ')}\n`;
}

const headings: Readonly<Record<string, string>> = {
  permissive: 'Either label',
  strict: 'Strict',
  note: 'Note',
};
