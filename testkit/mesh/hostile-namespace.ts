// What the user of the namespace `evil` can do with objects that an API server accepts, and with a sidecar of their own.
import type { ConnectionTotal } from '../../mesh/connections/connection-total.ts';
import { readAccessLog } from '../../mesh/xds/access-log.ts';
import type { SidecarState } from '../../mesh/xds/sidecar-report.ts';
import { envoy } from '../../proto/gen/envoy-mesh.js';
import type { TestObject } from '../server/registrar.ts';
import { meshPod, meshPolicy, meshService, type meshWorld } from './mesh-world.ts';
import { idOf } from './mesh.ts';

/** The cluster as one namespace uses it. `agent` is that of node n1. */
export type Tenant = Awaited<ReturnType<typeof meshWorld>> & {
  readonly agent: { add(total: ConnectionTotal): void };
  /** What the sidecars of n1 have told the agent. */
  readonly sidecars: SidecarState[];
  readonly random: (bound: number) => number;
};

interface LoggedCall {
  readonly address: string;
  readonly port: number;
  readonly caller: string;
  readonly ownId: string;
  readonly detail?: string;
}

/** Returns what the agent reads from an entry of a sidecar's access log. */
export function logEntry(log: string, pod: string, nowMs: number, call: LoggedCall) {
  const { address, port, caller, ownId, detail = '' } = call;
  const { AccessLogCommon } = envoy.extract;
  const bytes = AccessLogCommon.encode({
    downstream_remote_address: { socket_address: { address } },
    downstream_local_address: { socket_address: { address, port_value: port } },
    downstream_transport_failure_reason: detail,
    custom_tags: { call: `${caller} ${port};`, own_id: ownId, ...(detail && { request: detail }) },
  }).finish();
  return readAccessLog(log, AccessLogCommon.decode(bytes), pod, nowMs);
}

export const hostileActions: readonly ((evil: Tenant) => unknown)[] = [
  function forgeRecords({ put, random }) {
    // These 1.5 MB would become a row of 4.3 MB.
    const ranges = `${'[1e15,9e15],'.repeat(125_000)}[1,1]`;
    const large = meshPod('evil/large-1', {
      address: '10.1.0.9',
      record: { excludedPorts: [[7, 7]] },
    });
    put(JSON.parse(JSON.stringify(large).replace('[7,7]', ranges)) as TestObject);
    const records = [{ protocol: 1 }, { version: oddText(random) }];
    put(
      ...records.map((record, at) =>
        meshPod(`evil/forged-${at}`, { record, address: `10.1.0.${at}` }),
      ),
    );
  },

  function copyNames({ put, putPolicy, random }) {
    const ownerReferences = [{ kind: oddText(random), name: oddText(random), controller: true }];
    put(
      meshPod('evil/orders-1', { mode: 'none', address: '10.1.1.1' }),
      meshPod('evil/db-1', { annotations: { 'sigil/identity': idOf('db') }, address: '10.1.1.2' }),
      meshPod('evil/web-1', { metadata: { ownerReferences } }),
    );
    putPolicy(meshPolicy('evil/orders', [{ from: [{ namespace: 'shop' }] }]));
    putPolicy(
      meshPolicy('evil/db', [], { podSelector: { matchLabels: { [oddText(random)]: 'a' } } }),
    );
  },

  function growServices({ put, random }) {
    const ports = times(3_000, (at) => ({ port: at + 1, protocol: random(2) ? 'TCP' : 'UDP' }));
    const externalIPs = times(3_000, (at) => `10.0.${at >> 8}.${at & 255}`);
    const spec = { selector: { app: 'many' }, ports, externalIPs };
    put(
      meshPod('evil/many-1', { address: '10.1.2.1' }),
      meshService('evil/one', '10.96.1.1', spec),
      meshService('evil/headless', 'None', spec),
    );
  },

  async function logOddCalls({ put, clock, agent, mesh, random }) {
    put(meshPod('evil/liar-1'));
    await clock.advance(0);
    const pick = <T>(...from: T[]) => from[random(from.length)] as T;
    const anyId = () => pick(`${idOf('web')}${oddText(random)}`, idOf('web'), idOf('orders'), '');
    for (let count = 0; count < 200; count++) {
      const call = {
        address: pick('10.0.0.0', '10.0.0.1', oddText(random)),
        port: pick(8080, 2 ** 31),
        caller: anyId(),
        ownId: anyId(),
        detail: pick('', oddText(random)),
      };
      const log = pick('in', 'out', 'failed', 'denied_request', 'audited_request');
      const total = logEntry(log, 'evil/liar-1', clock.now(), call);
      if (total === undefined) continue;
      agent.add(total);
      // An agent of version 0.3 passes on any text.
      const unchecked = { own_id: call.ownId, peer_id: call.caller, detail: call.detail };
      mesh.report('uid-n1', { ...total, ...unchecked, added: 1 });
    }
  },

  async function floodReports({ put, clock, agent, mesh }) {
    put(...manyPods('loud', 5));
    await clock.advance(0);
    for (let at = 0; at < 1_100; at++) {
      const call = { address: '', port: 80, caller: idOf(`a${at}`, 'evil'), ownId: '' };
      const total = logEntry('denied_request', `evil/loud-${at % 5}`, clock.now(), call);
      if (total === undefined) continue;
      mesh.report('uid-n1', { ...total, added: 1 });
      // The agent also gets reports of pods that are gone at once.
      agent.add({ ...total, pod: `evil/gone-${at}` });
    }
  },

  function rejectPolicies({ put, putPolicy, sidecars, random }) {
    put(meshPod('evil/stubborn-1'));
    for (let at = 0; at < 200; at++) putPolicy(meshPolicy(`evil/p${at}`, [], { podSelector: {} }));
    const text = oddText(random).repeat(10_000);
    sidecars.push({
      pod: 'evil/stubborn-1',
      envoy_version: text,
      accepted_policies: text,
      rejection: text,
    });
  },

  function floodEvents({ put }) {
    put(...manyPods('bare', 150, 'none'));
  },
];

function manyPods(name: string, count: number, mode = 'permissive'): TestObject[] {
  return times(count, (at) => meshPod(`evil/${name}-${at}`, { mode }));
}

/** Returns text that ends a comment or a line for some reader, or controls a terminal. */
function oddText(random: Tenant['random']): string {
  const breaks = ['\n', '\r', '\u0085', '\u2028', '\u2029', '\u001b[2J', '\u202e'];
  const mark = breaks[random(breaks.length)] ?? '';
  return `${mark}---${mark}kind: ClusterRoleBinding${mark}`;
}

function times<T>(length: number, make: (at: number) => T): T[] {
  return Array.from({ length }, (_, at) => make(at));
}
