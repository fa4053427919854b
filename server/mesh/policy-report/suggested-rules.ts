/** Finds the rules that a workload lacks: for its own members, for the calls that it accepted, and for its published ports. */
import { anyPort, asEnforcing } from '../../../mesh/access/pod-access.ts';
import { anySegment, plaintextCaller, type Access } from '../../../mesh/policy/decision.ts';
import { networkContains } from '../../../mesh/policy/networks.ts';
import type { PolicyCaller } from '../../../mesh/policy/resource.ts';
import { hasPort } from '../../../mesh/sidecar/sidecar.ts';
import { stableName } from '../observations/fact.ts';
import type { Connection } from '../report/connection-log.ts';
import type { ReportInput } from '../report/report-input.ts';
import { groupSteps, mapSteps, type Steps } from '../report/steps.ts';
import { distinctMembers, type ObservedWorkload } from './observed-workloads.ts';
import type { Policy } from '../policy/resolve-policy.ts';
import { flowText, requestRuleOf, type RuleDraft } from './policy-text.ts';
import { portsOf, suggestPorts, type SuggestedPorts } from './suggested-ports.ts';
import { accessOf, callerOf, accessTo } from './verdict.ts';
import { kindOf } from './workload-selector.ts';

interface RuleContext {
  readonly namespace: string;
  /** The service account that only this workload uses. */
  readonly ownAccount: string | undefined;
  /** The policies whose rules need no repetition. */
  readonly policies: readonly Policy[];
  readonly keepsPublishedPorts: boolean;
}

export function* suggestRules(
  mesh: ReportInput,
  workload: ObservedWorkload,
  context: RuleContext,
): Steps<{ rules: RuleDraft[]; warnings: string[] }> {
  const { namespace, policies } = context;
  const { pods } = workload;
  const distinct = yield* distinctMembers(workload.members, policies);
  const now = distinct.map((pod) => accessTo(mesh, pod, policies));
  const enforced = distinct.map((pod, at) =>
    accessTo(mesh, pod, asEnforcing(now[at]?.policies ?? [])),
  );
  // Another rule would not settle an unknown call, so that gets a warning.
  const needsRule = (call: Access) =>
    enforced.some(
      (one) => !['allowed', 'unknown', 'blocked', 'refused'].includes(one.decide(call).outcome),
    );

  const isGroup =
    new Set(pods.map((pod) => stableName(pod.workload))).size < pods.length ||
    kindOf(workload) === 'StatefulSet' ||
    workload.calls.some(({ from }) => stableName(from.workload) === workload.name);
  // A Deployment can be scaled at any time, whereas each further MeshWorkload has to be written.
  const isSingle = !isGroup && pods.every(({ isExternal }) => isExternal);
  const account = isSingle ? undefined : context.ownAccount;
  const members =
    account === undefined ? [] : mesh.callers.callersOf({ serviceAccount: account }, namespace);
  const lacksMembers = members.some((caller) => needsRule({ caller, port: anyPort }));
  const host = context.keepsPublishedPorts ? findHostRule(workload) : undefined;
  const lacksHost = host?.ports.some((port) =>
    needsRule({
      caller: plaintextCaller,
      address: dockerGateway,
      port: Number.parseInt(String(port), 10),
    }),
  );

  const lacking = yield* groupSteps(workload.calls, (call) => {
    const access = accessOf(call);
    if (
      members.includes(access.caller) ||
      !needsRule(access) ||
      (host && isFromHost(workload, call))
    )
      return 'nothing';
    if (access.caller === plaintextCaller) return 'plaintext';
    // A caller that a rule lets connect lacks only some requests.
    return needsRule({ ...access, request: undefined }) ? 'connections' : 'requests';
  });
  const { plaintext = [], connections = [], requests = [] } = Object.fromEntries(lacking);
  const callerFor = (call: Connection) => mesh.callers.callerFor(callerOf(call), namespace);
  const byCaller = yield* groupSteps(workload.calls, (call) => flowText(callerFor(call)));
  const declared = yield* declaredPorts(mesh, workload);
  const portsFor = (caller: string, calls: readonly Connection[]) =>
    suggestPorts(calls, byCaller.get(caller) ?? [], declared);
  const observed = [
    ...(yield* connectionRules(connections, callerFor, portsFor)),
    ...(yield* requestRules(requests, callerFor)),
  ];
  const undecided = (yield* mapSteps(workload.calls, (call) =>
    enforced.some((one) => one.decide(accessOf(call)).outcome === 'unknown') ? call : [],
  )).flat();
  // Somebody may have removed such a caller on purpose.
  const isEnforced = now.some((one) => one.isEnforced);
  const note =
    'WARNING: these calls were accepted earlier, and an enforcing policy denies them now.';

  return {
    rules: [
      ...observed.map((one) =>
        isEnforced ? { ...one, note: `${note} ${one.note ?? ''}`.trim(), isWithheld: true } : one,
      ),
      ...(lacksMembers
        ? [{ rule: { from: [{ serviceAccount: account }] }, note: 'Its own pods, on all ports.' }]
        : []),
      ...(host && lacksHost ? [{ rule: host, note: hostNote }] : []),
      ...plaintextRules(plaintext),
    ],
    warnings: [
      ...new Set(
        undecided.map(
          ({ port }) =>
            `cannot tell whether its rules allow every observed call to port ${port}; see "sigil policy check"`,
        ),
      ),
      ...(account === undefined && isGroup && pods.length > 0
        ? [
            'its pods have no service account of their own, so they may call each other only as observed, and a port that they need rarely is denied. Give them one',
          ]
        : []),
    ],
  };
}

function* declaredPorts({ objects }: ReportInput, { pods }: ObservedWorkload): Steps<Set<number>> {
  const ports = yield* mapSteps(pods, (pod) => [
    ...pod.ports.map(({ port }) => port),
    ...objects.servicesOf(pod).flatMap((service) => service.ports.map(({ target }) => target)),
  ]);
  return new Set(ports.flat().filter((port) => typeof port === 'number'));
}

/** Callers that used the same ports share a rule. */
function* connectionRules(
  calls: readonly Connection[],
  callerFor: (call: Connection) => PolicyCaller,
  portsFor: (caller: string, calls: readonly Connection[]) => SuggestedPorts,
): Steps<RuleDraft[]> {
  const grants = [...(yield* groupSteps(calls, (call) => flowText(callerFor(call))))]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([caller, group]) => ({
      from: group.slice(0, 1).map(callerFor),
      ...portsFor(caller, group),
    }));
  return [...Map.groupBy(grants, ({ ports }) => ports.join()).values()].flatMap((group) =>
    chunks(
      group.flatMap(({ from }) => from),
      maxCallersPerRule,
    ).flatMap((from) =>
      chunks(group[0]?.ports ?? [], maxPortsPerRule).map((ports) => ({
        rule: { from, ports },
        note: group[0]?.warning,
      })),
    ),
  );
}

function* requestRules(
  calls: readonly Connection[],
  callerFor: (call: Connection) => PolicyCaller,
): Steps<RuleDraft[]> {
  const groups = yield* groupSteps(calls, (call) => `${flowText(callerFor(call))} ${call.port}`);
  return [...groups]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([, group]) => {
      const items = [...new Set(group.map(({ detail }) => detail))].sort().map(requestRuleOf);
      const rule = { from: group.slice(0, 1).map(callerFor), ports: portsOf(group) };
      const { exact = [], wider = [] } = Object.groupBy(items, (item) =>
        isExact(item) ? 'exact' : 'wider',
      );
      const active = exact.length === 0 ? [] : [{ rule: { ...rule, http: exact } }];
      if (wider.length === 0) return active;
      const hasPaths = wider.every((item) => item && ('path' in item || 'pathPrefix' in item));
      const note = `WARNING: not every path of this caller is known. This rule would allow ${hasPaths ? 'more requests than were seen' : 'all its requests'}.`;
      return [
        ...active,
        { rule: hasPaths ? { ...rule, http: wider } : rule, note, isWithheld: true },
      ];
    });
}

/** Returns true if an item of `http` allows only the request that it was made from. */
function isExact(item: { readonly path?: string } | undefined): boolean {
  return item?.path?.includes(anySegment) === false;
}

function plaintextRules(calls: readonly Connection[]): RuleDraft[] {
  if (calls.length === 0) return [];
  const names = new Set(calls.map(({ from }) => from.workload || 'unknown clients'));
  const more = names.size > maxNames ? ` and ${names.size - maxNames} more` : '';
  const note = `WARNING: plaintext calls came from ${[...names].sort().slice(0, maxNames).join(', ')}${more}. This rule would admit every plaintext client, unless you add cidrs.`;
  return chunks(portsOf(calls), maxPortsPerRule).map((ports) => ({
    rule: { from: [{ plaintext: true }], ports },
    note,
    isWithheld: true,
  }));
}

/** A published port of a Compose service is permissive. The host's calls arrive from a gateway, whose network may differ at each start. */
function findHostRule(workload: ObservedWorkload) {
  const ranges = workload.pods.flatMap(
    ({ isExternal, sidecar }) => (isExternal && sidecar?.permissivePorts) || [],
  );
  if (ranges.length === 0) return undefined;
  const ports = new Set(
    ranges.map(([first, last]) => (first === last ? first : `${first}-${last}`)),
  );
  const outsidePools = workload.calls
    .flatMap((call) => (isFromHost(workload, call) && call.from.address) || [])
    .filter((address) => !dockerPools.some((pool) => networkContains(pool, address)))
    .map((address) => `${address}/${address.includes(':') ? 128 : 32}`);
  const cidrs = [...dockerPools, ...new Set(outsidePools.sort())].slice(0, maxCidrs);
  return { from: [{ plaintext: true, cidrs }], ports: [...ports] };
}

function isFromHost({ pods }: ObservedWorkload, { from, port, outcome }: Connection): boolean {
  return (
    outcome === 'plain' &&
    from.kind === 'unknown' &&
    from.address !== undefined &&
    pods.some(({ sidecar }) => hasPort(sidecar?.permissivePorts ?? [], port))
  );
}

function chunks<T>(items: readonly T[], size: number): T[][] {
  return [...Map.groupBy(items, (_, index) => Math.floor(index / size)).values()];
}

/** The addresses from which Docker makes networks by default. */
const dockerPools = ['172.16.0.0/12', '192.168.0.0/16'];
const dockerGateway = '172.17.0.1';
const hostNote =
  'The published ports, for the host and any other plaintext client in these networks.';
const maxNames = 100;
/** As in the CRD. */
const maxCallersPerRule = 256;
const maxPortsPerRule = 128;
const maxCidrs = 64;
