import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { Call, Peer, PeerIdentity, RemotePeer } from '../../common/rpc/contract.ts';
import { agentService } from '../../common/rpc/services/agent.ts';
import { bundleService } from '../../common/rpc/services/bundle.ts';
import { entryService } from '../../common/rpc/services/entry.ts';
import {
  fleetService,
  nodeTokenService,
  reviewersService,
  tokensService,
} from '../../common/rpc/services/fleet.ts';
import { healthService } from '../../common/rpc/services/health.ts';
import { localAuthorityService } from '../../common/rpc/services/local-authority.ts';
import { serverDebugService } from '../../common/rpc/services/server-debug.ts';
import { serverEnrollmentService } from '../../common/rpc/services/server-enrollment.ts';
import { serverLoggerService } from '../../common/rpc/services/server-logger.ts';
import { holdingsService, terminalService } from '../../common/rpc/services/server-console.ts';
import { meshService } from '../../common/rpc/services/server-mesh.ts';
import { registrarService } from '../../common/rpc/services/server-registrar.ts';
import { trustService } from '../../common/rpc/services/server-trust.ts';
import { serverWatchService } from '../../common/rpc/services/server-watch.ts';
import { svidService } from '../../common/rpc/services/svid.ts';
import { trustDomainService } from '../../common/rpc/services/trust-domain.ts';
import { createTestCa } from '../../testkit/pki/test-ca.ts';
import { authorizationInterceptor, Authorizer } from './authorizer.ts';
import { allowedCallers } from './methods.ts';

const methods = [
  ...Object.values(agentService),
  ...Object.values(entryService),
  ...Object.values(svidService),
  ...Object.values(bundleService),
  ...Object.values(trustDomainService),
  ...Object.values(localAuthorityService),
  ...Object.values(serverDebugService),
  ...Object.values(serverLoggerService),
  ...Object.values(registrarService),
  ...Object.values(holdingsService),
  ...Object.values(terminalService),
  ...Object.values(trustService),
  ...Object.values(meshService),
  ...Object.values(serverWatchService),
  ...Object.values(serverEnrollmentService),
  ...Object.values(nodeTokenService),
  ...Object.values(fleetService),
  ...Object.values(tokensService),
  ...Object.values(reviewersService),
  ...Object.values(healthService),
].map((method) => method.path);

const ca = await createTestCa({ trustDomain: 'zeta.test' });
const closed = new AbortController().signal;

async function remote(path: string): Promise<RemotePeer & { readonly identity: PeerIdentity }> {
  const { id, serialNumber, notAfterMs } = await ca.issue(`spiffe://zeta.test${path}`);
  const identity = { spiffeId: id, serialNumber, notAfterMs };
  return { kind: 'remote', connectionId: 'c', address: '127.0.0.1', closed, identity };
}

const callers = {
  nobody: { kind: 'remote', connectionId: 'c', address: '127.0.0.1', closed },
  local: { kind: 'local', connectionId: 'c', pid: 1, uid: 0, gid: 0, isAlive: () => true, closed },
  'admin by config': await remote('/ops'),
  'admin by entry': await remote('/admin'),
  agent: await remote('/spire/agent/x509pop/n1'),
  downstream: await remote('/nested'),
  workload: await remote('/web'),
} satisfies Record<string, Peer>;

type Caller = keyof typeof callers;

const blocked = new Set<string>();
const authorizer = new Authorizer({
  adminIds: new Set([callers['admin by config'].identity.spiffeId]),
  entries: {
    isAdmin: (id) => id === callers['admin by entry'].identity.spiffeId,
    isBlocked: (id) => blocked.has(id),
    isDownstream: (id) => id === callers.downstream.identity.spiffeId,
  },
  agents: {
    authorize: ({ spiffeId }) =>
      spiffeId === callers.agent.identity.spiffeId
        ? Promise.resolve()
        : Promise.reject(new SpiffeError('AGENT_NOT_ATTESTED', 'not attested')),
  },
});

function callOf(path: string, peer: Peer): Call {
  return { path, peer, metadata: { get: () => [] }, signal: closed };
}

async function outcome(path: string, caller: Caller): Promise<string> {
  try {
    const { as, via } = await authorizer.authorize(callOf(path, callers[caller]));
    return via === '' ? as : `${as} by ${via}`;
  } catch (error) {
    return error instanceof SpiffeError ? error.code : String(error);
  }
}

/**
 * Written independently of the code under test, from SPIRE 1.15's policy table plus Sigil's
 * methods.
 */
const admins = ['admin by config', 'admin by entry'] as const;
const operators: readonly Caller[] = ['local', ...admins];
const groups: readonly [readonly Caller[], readonly string[]][] = [
  [Object.keys(callers) as Caller[], ['Bundle/GetBundle', 'Agent/AttestAgent']],
  [
    ['agent'],
    [
      'Agent/RenewAgent',
      'Agent/PostStatus',
      'Entry/GetAuthorizedEntries',
      'Entry/SyncAuthorizedEntries',
      'SVID/BatchNewX509SVID',
      'SVID/NewJWTSVID',
      'SVID/BatchNewWITSVID',
      'Watch/WatchChanges',
      'Registrar/ExplainOwnPod',
      'Holdings/Report',
      'Mesh/WatchTable',
      'Mesh/ReportConnections',
      'Mesh/ReportSidecars',
      'NodeToken/IssueNodeToken',
    ],
  ],
  [[...operators, 'agent'], ['Bundle/GetFederatedBundle']],
  [
    ['downstream'],
    ['Bundle/PublishJWTAuthority', 'Bundle/PublishWITAuthority', 'SVID/NewDownstreamX509CA'],
  ],
  [
    ['local'],
    [
      'Debug/GetInfo',
      'Terminal/GetSheet',
      'Logger/GetLogger',
      'Logger/SetLogLevel',
      'Logger/ResetLogLevel',
      'Health/Check',
      'Health/List',
      'Health/Watch',
    ],
  ],
];

function expectedCallers(path: string): readonly Caller[] {
  const name = path.split('.').at(-1) ?? '';
  return groups.find(([, names]) => names.includes(name))?.[0] ?? operators;
}

test('allowedCallers lists exactly the methods that are served', () => {
  assert.deepEqual([...allowedCallers.keys()].sort(), [...methods].sort());
  assert.equal(methods.length, 106);
});

for (const path of methods) {
  const expected = expectedCallers(path);
  for (const caller of Object.keys(callers) as Caller[]) {
    const may = expected.includes(caller);
    test(`Authorizer ${may ? 'allows' : 'denies'} ${path.slice(1)} for caller ${caller}`, async () => {
      const result = await outcome(path, caller);
      const refusals = ['PERMISSION_DENIED', 'AGENT_NOT_ATTESTED'];
      assert.equal(refusals.includes(result), !may, result);
    });
  }
}

test('Authorizer reports the role of the caller and its source', async () => {
  const list = agentService.ListAgents.path;
  assert.equal(await outcome(list, 'local'), 'local by transport');
  assert.equal(await outcome(list, 'admin by config'), 'admin by config');
  assert.equal(await outcome(list, 'admin by entry'), 'admin by entries');
  assert.equal(await outcome(agentService.PostStatus.path, 'agent'), 'agent by datastore');
  assert.equal(
    await outcome(svidService.NewDownstreamX509CA.path, 'downstream'),
    'downstream by entries',
  );
  assert.equal(await outcome(bundleService.GetBundle.path, 'workload'), 'nobody');
});

test('Authorizer names the method in a denial, and gives the reason on an agent method', async () => {
  const { path } = agentService.ListAgents;
  await assert.rejects(authorizer.authorize(callOf(path, callers.workload)), {
    code: 'PERMISSION_DENIED',
    message: 'authorization denied for method /spire.api.server.agent.v1.Agent/ListAgents',
  });
  assert.equal(await outcome(agentService.PostStatus.path, 'workload'), 'AGENT_NOT_ATTESTED');
});

test('Authorizer denies every caller a method that is not in the table', async () => {
  for (const caller of Object.keys(callers) as Caller[]) {
    assert.equal(
      await outcome('/spire.api.server.agent.v1.Agent/Nope', caller),
      'PERMISSION_DENIED',
    );
    assert.equal(await outcome('/constructor/__proto__', caller), 'PERMISSION_DENIED');
  }
});

test('authorizationInterceptor runs the handler only for an authorized caller', async () => {
  const events: string[] = [];
  const intercept = authorizationInterceptor(authorizer, (_, { as }) => events.push(as));
  const run = (peer: Peer) => {
    const call = { ...callOf(agentService.BanAgent.path, peer), whenOver: () => undefined };
    return intercept(call, async () => void events.push('handler'));
  };
  await assert.rejects(run(callers.workload), { code: 'PERMISSION_DENIED' });
  await run(callers.local);
  assert.deepEqual(events, ['local', 'handler']);
});

for (const [caller, { path }] of [
  ['admin by config', agentService.ListAgents],
  ['admin by entry', agentService.ListAgents],
  ['downstream', svidService.NewDownstreamX509CA],
] as const) {
  test(`Authorizer denies caller ${caller} only while its own SPIFFE ID is blocked`, async (t) => {
    t.after(() => {
      blocked.clear();
    });
    const { spiffeId } = callers[caller].identity;
    const call = callOf(path, callers[caller]);
    blocked.add(`${spiffeId}2`);
    await assert.doesNotReject(authorizer.authorize(call));
    blocked.add(spiffeId);
    await assert.rejects(authorizer.authorize(call), { code: 'PERMISSION_DENIED' });
  });
}
