import {
  findingsAbout,
  type ClusterReader,
  type Finding,
} from '../../../common/catalog/finding.ts';
import { messageOf } from '../../../common/errors/spiffe-error.ts';
import { readNodeReports, type NodeReport } from './node-reports.ts';
import { findPlatformProblems } from './platforms.ts';

interface Problem extends Pick<Finding, 'what' | 'detail' | 'fix'> {
  /** Which meshed pods cannot start; `cni` for those whose rules the plugin sets. */
  readonly stops: 'all' | 'cni' | 'none';
}

/** Checks the nodes, for `k8s check`. It only warns, because no meshed pod may ever be meant for such a node. */
export async function checkNodes(
  cluster: string,
  api: ClusterReader,
  signal: AbortSignal,
): Promise<Finding[]> {
  const { ok, warning } = findingsAbout(`The mesh of cluster ${JSON.stringify(cluster)}`);
  const { healthy, problems } = await findNodeProblems(api, signal);
  // The check of the server's rights reports a missing right to list nodes.
  const ofPlatforms = await findPlatformProblems(api, signal).catch(() => []);
  return [
    ...(healthy > 0 ? [ok(`nodes on which the CNI plugin is chained: ${healthy}`)] : []),
    ...[...problems, ...byNodes(ofPlatforms, ({ what }) => what)].map(
      ({ subject, what, detail, fix }) => warning(what, `${subject}: ${detail}`, fix),
    ),
  ];
}

/** Returns each problem once, with the nodes that have it, and the number of nodes without any. `nodes` limits the check to these. */
export async function findNodeProblems(
  api: ClusterReader,
  signal: AbortSignal,
  nodes?: ReadonlySet<string>,
): Promise<{ healthy: number; problems: (Problem & { readonly subject: string })[] }> {
  let reports;
  try {
    reports = [...(await readNodeReports(api, signal, nodes))];
  } catch (error) {
    return { healthy: 0, problems: [{ ...unread(messageOf(error)), subject: 'All nodes' }] };
  }
  const found = reports.flatMap(([node, report]) =>
    problemsOf(report).map((problem) => ({ node, problem })),
  );
  return {
    healthy: reports.length - new Set(found.map(({ node }) => node)).size,
    // A failure names its pod, so failures are grouped whatever their text.
    problems: byNodes(found, ({ what, detail }) => (what === unreadLog ? what : detail)),
  };
}

/** Merges the problems that have the same key, and names their nodes. */
function byNodes<T>(found: readonly { node: string; problem: T }[], keyOf: (problem: T) => string) {
  return [...Map.groupBy(found, ({ problem }) => keyOf(problem)).values()].flatMap((group) =>
    group.slice(0, 1).map(({ problem }) => ({ ...problem, subject: subjectOf(group) })),
  );
}

function problemsOf(report: NodeReport): Problem[] {
  if ('failure' in report) return [unread(report.failure)];
  const problems: Problem[] = [];
  if (report.rules === 'none') {
    problems.push({
      stops: 'all',
      what: 'nftables with NAT',
      detail: 'the kernel refuses the redirect rules, so no meshed pod starts there',
      fix: 'use a node image with the modules nf_tables, nft_chain_nat and nft_redir, or keep meshed pods away by a taint',
    });
  }
  if (report.rules === 'no-socket') {
    problems.push({
      stops: 'none',
      what: 'a kernel that refuses calls to closed ports',
      detail:
        'connect() to a closed port of a meshed pod succeeds, and the connection then ends without a byte',
      fix: 'use a node image with the module nft_socket, or do not rely on TCP checks and wait loops for those pods',
    });
  }
  if (report.rules === 'basic') {
    problems.push({
      stops: 'none',
      what: 'a kernel that keeps client addresses',
      detail:
        "applications see their pod's own address in place of each client's, and connect() never fails",
      fix: 'use Linux 5.7 or later with the modules nft_fib_inet and nft_reject_inet, or do not trust clients by address',
    });
  }
  // The two problems above cover the sentences about sockets and client addresses.
  for (const detail of report.lost.filter((one) => !/nft_socket|client addresses/.test(one))) {
    const fix = 'use a newer node image; see docs/platforms.md';
    problems.push({ stops: 'none', what: 'a kernel that accepts all rules', detail, fix });
  }
  if (report.selinux) {
    problems.push({
      stops: 'none',
      what: "an SELinux label on the socket's folder",
      detail: "if SELinux is enforcing, pods cannot connect to the agent's socket",
      fix: 'set the chart value selinux=true',
    });
  }
  if (!report.chained) {
    problems.push({
      stops: 'cni',
      what: 'a chained CNI plugin',
      detail: `${report.msg}. Meshed pods that need it, as in baseline and restricted namespaces, do not start there`,
      fix: chainingFix(report.msg),
    });
  }
  return problems;
}

function chainingFix(message: string): string {
  const withoutPlugin = 'use only namespaces of the Pod Security level privileged';
  if (/multus/i.test(message)) return `the plugin cannot follow Multus; ${withoutPlugin}`;
  if (message.includes('no /bin/sh')) return withoutPlugin;
  if (message.includes('removes it'))
    return `stop that program from removing it, or ${withoutPlugin}`;
  return "set mesh.cni.binDir and mesh.cni.confDir to the runtime's folders; see docs/platforms.md";
}

function unread(detail: string): Problem {
  return {
    stops: 'none',
    what: unreadLog,
    detail,
    fix: "if the node is up, let the server get pods/log in Sigil's namespace, as the chart does, and finish any upgrade of spiffe-csi-driver",
  };
}

function subjectOf(group: readonly { readonly node: string }[]): string {
  const names = group.map(({ node }) => node).sort();
  const more = names.length > maxNames ? ` and ${names.length - maxNames} more` : '';
  return `Node ${names.slice(0, maxNames).join(', ')}${more}`;
}

const unreadLog = 'a readable log of sigil-cni';
const maxNames = 10;
