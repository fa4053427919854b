import assert from 'node:assert/strict';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { test, type TestContext } from 'node:test';
import { systemClock } from '../common/clock/clock.ts';
import { hasCode, SpiffeError } from '../common/errors/spiffe-error.ts';
import { silentLogger, type LogFields, type Logger } from '../common/log/logger.ts';
import type { Channel, ClientStream } from '../common/rpc/contract.ts';
import { dialUnix } from '../common/rpc/client/rpc-channel.ts';
import { RpcError } from '../common/rpc/client/rpc-error.ts';
import { healthService } from '../common/rpc/services/health.ts';
import { secretDiscoveryService } from '../common/rpc/services/secret-discovery.ts';
import { workloadService } from '../common/rpc/services/workload.ts';
import { noMetrics } from '../common/telemetry/metrics.ts';
import { parseCertificate } from '../common/x509/certificate.ts';
import { certificatesToPem } from '../common/x509/pem.ts';
import { envoy } from '../proto/gen/envoy-sds.js';
import type { X509SVIDResponse } from '../proto/gen/workload-api.js';
import { until } from '../testkit/fake-clock.ts';
import { freshToken, ScriptedServer } from '../testkit/server/scripted-server.ts';
import { startAgent, type RunningAgent } from './agent.ts';
import type { WorkloadAttestor } from './callers/workload-attestation.ts';
import { realEdges, type AgentEdges } from './edges.ts';
import { loadAgentConfig, prepareAgentPlugins } from '../testkit/load-config.ts';
import { temporaryFolder } from '../testkit/temporary-folder.ts';

const { Secret } = envoy.extensions.transport_sockets.tls.v3;
const header = { metadata: { 'workload.spiffe.io': 'true' } };
const mine = `unix:uid:${process.getuid?.() ?? 0}`;

/** Overrides for the agent under test. */
interface Changes {
  readonly env?: Readonly<Record<string, string>>;
  readonly attestors?: (own: readonly WorkloadAttestor[]) => readonly WorkloadAttestor[];
  readonly log?: Logger;
  /** Delays the start of the plugins until it resolves. */
  readonly beforePlugins?: () => Promise<void>;
  readonly edges?: AgentEdges;
}

interface World {
  readonly server: ScriptedServer;
  readonly socket: string;
  readonly dataDir: string;
  readonly configPath: string;
  readonly start: (changes?: Changes) => Promise<RunningAgent>;
  readonly dial: () => Channel;
}

async function createWorld(
  t: TestContext,
  env: Readonly<Record<string, string>> = {},
): Promise<World> {
  const folder = temporaryFolder();
  const server = await ScriptedServer.create();
  await server.start();
  t.after(() => server.stop());
  const token = freshToken();
  server.tokens.add(token);
  writeFileSync(join(folder, 'bundle.pem'), certificatesToPem([server.ca.rootDer]));
  const socket = join(folder, 'api.sock');
  const dataDir = join(folder, 'data');
  writeFileSync(join(folder, 'agent.conf'), configOf({ folder, socket, dataDir, server, token }));
  return {
    server,
    socket,
    dataDir,
    configPath: join(folder, 'agent.conf'),
    async start(changes) {
      const agent = await startFrom(join(folder, 'agent.conf'), { env, ...changes });
      t.after(() => agent.stop());
      return agent;
    },
    dial() {
      const channel = dialUnix(socket);
      t.after(() => channel.close());
      return channel;
    },
  };
}

/** Creates a fixture whose agent has synced one entry that matches this process. */
async function createServing(t: TestContext, env?: Readonly<Record<string, string>>) {
  const world = await createWorld(t, env);
  world.server.entries = [{ id: 'a', path: '/web', selectors: [mine] }];
  const agent = await world.start();
  await agent.manager.whenSynced();
  return { ...world, agent };
}

function configOf(world: {
  folder: string;
  socket: string;
  dataDir: string;
  server: ScriptedServer;
  token: string;
}): string {
  return `
    agent {
      data_dir = "${world.dataDir}"
      trust_domain = "example.org"
      server_address = "127.0.0.1"
      server_port = ${world.server.port}
      socket_path = "${world.socket}"
      trust_bundle_path = "${world.folder}/bundle.pem"
      join_token = "${world.token}"
      experimental { sync_interval = "200ms" }
    }
    plugins {
      NodeAttestor "join_token" { plugin_data {} }
      KeyManager "disk" { plugin_data { directory = "${world.dataDir}" } }
      WorkloadAttestor "unix" { plugin_data {} }
    }`;
}

async function startFrom(
  path: string,
  {
    attestors = (own) => own,
    beforePlugins,
    edges = realEdges,
    env = {},
    log = silentLogger,
  }: Changes = {},
): Promise<RunningAgent> {
  const config = loadAgentConfig({ path });
  const prepared = await prepareAgentPlugins(config.plugins);
  return startAgent(config, {
    plugins: {
      ...prepared,
      async create(host) {
        await beforePlugins?.();
        const plugins = await prepared.create(host);
        return { ...plugins, workloadAttestors: attestors(plugins.workloadAttestors) };
      },
    },
    log,
    clock: systemClock,
    metrics: noMetrics,
    env,
    edges,
    version: 'test',
    pid: 1,
    logLevel: { level: () => 'info', setLevel: () => undefined, reset: () => undefined },
  });
}

function fetchSvids(channel: Channel): ClientStream<unknown, X509SVIDResponse> {
  const stream = channel.open(workloadService.FetchX509SVID, header);
  void stream.send({}).then(() => stream.end());
  return stream;
}

async function next<T>(stream: ClientStream<unknown, T>): Promise<T> {
  const { value, done } = await stream.messages[Symbol.asyncIterator]().next();
  assert.notEqual(done, true, 'the stream ended');
  return value as T;
}

async function firstError(stream: ClientStream<unknown, unknown>): Promise<RpcError> {
  const error: unknown = await next(stream).catch((thrown: unknown) => thrown);
  assert.ok(error instanceof RpcError);
  return error;
}

test(
  'the agent streams a registered workload its identity and every change to it',
  { timeout: 300_000 },
  async (t) => {
    const { dial, server, start } = await createWorld(t);
    server.entries = [{ id: 'b', path: '/web', selectors: [mine], hint: 'external' }];
    const agent = await start();
    await agent.manager.whenSynced();
    const stream = fetchSvids(dial());
    const [svid] = (await next(stream)).svids;
    assert.equal(svid?.spiffe_id, 'spiffe://example.org/web');
    assert.equal(svid.hint, 'external');
    assert.deepEqual(Buffer.from(svid.bundle), Buffer.from(server.ca.rootDer));
    const leaf = parseCertificate(svid.x509_svid);
    assert.deepEqual(leaf.uris, ['spiffe://example.org/web']);

    server.entries = [...server.entries, { id: 'a', path: '/api', selectors: [mine] }];
    const both = await next(stream);
    assert.deepEqual(
      both.svids.map(({ spiffe_id: id }) => id),
      ['spiffe://example.org/api', 'spiffe://example.org/web'],
    );
    server.entries = [];
    assert.equal((await firstError(stream)).message, 'no identity issued');
  },
);

test(
  'the agent denies a caller when a sync finds no matching entry',
  { timeout: 300_000 },
  async (t) => {
    const { dial, server, start } = await createWorld(t);
    server.entries = [{ id: 'a', path: '/web', selectors: ['unix:uid:12345'] }];
    const agent = await start();
    await agent.manager.whenSynced();
    const error = await firstError(fetchSvids(dial()));
    assert.equal(error.grpcCode, 'PERMISSION_DENIED');
    assert.equal(error.message, 'no identity issued');
  },
);

test(
  'the agent stays healthy when its workload attestors fail',
  { timeout: 300_000 },
  async (t) => {
    const { agent, dial } = await createServing(t, { HOST_PROC: '/nowhere' });
    assert.equal((await firstError(fetchSvids(dial()))).message, 'workload attestation failed');
    const { status } = await dial().unary(healthService.Check, {});
    assert.deepEqual([status, agent.health().live, agent.health().ready], [1, true, true]);
  },
);

test(
  'the Workload API returns Unavailable with the reason while the agent cannot reach the server to attest',
  { timeout: 300_000 },
  async (t) => {
    const { dial, server, start } = await createWorld(t);
    server.entries = [{ id: 'a', path: '/web', selectors: [mine] }];
    await server.stop();
    const agent = await start();
    const error = await firstError(fetchSvids(dial()));
    assert.equal(error.grpcCode, 'UNAVAILABLE');
    assert.match(error.message, /^the agent is not attested yet/);
    assert.deepEqual(
      [
        (await dial().unary(healthService.Check, {})).status,
        agent.health().live,
        agent.health().ready,
      ],
      [2, true, false],
    );
    await server.start();
    await agent.manager.whenSynced();
    const [svid] = (await next(fetchSvids(dial()))).svids;
    assert.equal(svid?.spiffe_id, 'spiffe://example.org/web');
  },
);

test(
  'the Workload API rejects a call without the security header',
  { timeout: 300_000 },
  async (t) => {
    const { dial, start } = await createWorld(t);
    await start();
    const stream = dial().open(workloadService.FetchX509SVID);
    void stream.send({}).then(
      () => stream.end(),
      () => undefined,
    );
    const error = await firstError(stream);
    assert.equal(error.grpcCode, 'INVALID_ARGUMENT');
    assert.equal(error.message, 'security header missing from request');
  },
);

test(
  'the agent keeps serving cached identities while the server is unreachable',
  { timeout: 300_000 },
  async (t) => {
    const { dial, server } = await createServing(t);
    await next(fetchSvids(dial()));
    await server.stop();
    const [svid] = (await next(fetchSvids(dial()))).svids;
    assert.equal(svid?.spiffe_id, 'spiffe://example.org/web');
  },
);

test(
  'a restarted agent reuses its stored SVID when its join token is already used',
  { timeout: 300_000 },
  async (t) => {
    const { dial, server, start } = await createWorld(t);
    server.entries = [{ id: 'a', path: '/web', selectors: [mine] }];
    const first = await start();
    await first.manager.whenSynced();
    await first.stop();
    const second = await start();
    await second.manager.whenSynced();
    await next(fetchSvids(dial()));
    assert.equal(server.count('AttestAgent'), 1);
  },
);

test(
  'the agent renews its own SVID over the existing connection, then uses the new SVID',
  { timeout: 300_000 },
  async (t) => {
    const { dataDir, server, start } = await createWorld(t);
    const startedMs = systemClock.now();
    server.nextAgentAgeMs = 1.5 * 3_600_000;
    const agent = await start();
    await until(() => {
      const { state } = agent.serving;
      return state.kind === 'active' && state.svid.notBeforeMs > startedMs - 1000;
    });
    const { svid } = JSON.parse(readFileSync(join(dataDir, 'agent-data.json'), 'utf8')) as {
      svid: [string];
    };
    const stored = new X509Certificate(Buffer.from(svid[0], 'base64'));
    assert.ok(stored.validFromDate.getTime() > startedMs - 1000);
    await agent.manager.requestSync();
    assert.equal(agent.manager.status.lastSyncError, undefined);
    assert.deepEqual([server.count('AttestAgent'), server.count('RenewAgent')], [1, 1]);
  },
);

test(
  'a banned agent serves nothing, reports the reason, and resumes when the ban is lifted',
  { timeout: 300_000 },
  async (t) => {
    const { agent, dial, server } = await createServing(t);
    const stream = fetchSvids(dial());
    await next(stream);
    server.refusal = new SpiffeError('AGENT_BANNED', 'agent is banned');
    const error = await firstError(stream);
    assert.equal(error.grpcCode, 'UNAVAILABLE');
    assert.match(error.message, /the server refuses this agent: agent is banned/);
    assert.match((await firstError(fetchSvids(dial()))).message, /agent is banned/);
    server.refusal = undefined;
    await agent.manager.requestSync();
    await next(fetchSvids(dial()));
  },
);

for (const code of ['AGENT_NOT_ATTESTED', 'AGENT_MUST_REATTEST'] as const) {
  test(
    `the agent re-attests in process on ${code}, without reporting the server as unreachable`,
    { timeout: 300_000 },
    async (t) => {
      const { dial, server, start } = await createWorld(t);
      server.entries = [{ id: 'a', path: '/web', selectors: [mine] }];
      server.reattestable = true;
      const warnings: string[] = [];
      const warn = (message: string) => void warnings.push(message);
      const log: Logger = { ...silentLogger, warn, child: () => log };
      const agent = await start({ log });
      await agent.manager.whenSynced();
      const stream = fetchSvids(dial());
      await next(stream);
      server.refusal = new SpiffeError(code, 'attest again');
      await until(() => server.count('AttestAgent') > 1);
      server.refusal = undefined;
      server.entries = [...server.entries, { id: 'b', path: '/api', selectors: [mine] }];
      assert.equal((await next(stream)).svids.length, 2);
      assert.deepEqual(warnings, ['The server no longer accepts the X509-SVID of the agent']);
    },
  );
}

test(
  'the agent delivers a new CA to workloads before the first leaf that it signed',
  { timeout: 300_000 },
  async (t) => {
    const { dial, server } = await createServing(t);
    const stream = fetchSvids(dial());
    const before = (await next(stream)).svids[0];
    await server.rotateCa();
    server.entries = [{ id: 'a', path: '/web', selectors: [mine], revision: 1 }];
    const withBundle = (await next(stream)).svids[0];
    assert.deepEqual(withBundle?.x509_svid, before?.x509_svid);
    assert.ok(withBundle);
    assert.ok(withBundle.bundle.length > (before?.bundle.length ?? 0));
    const withLeaf = (await next(stream)).svids[0];
    assert.notDeepEqual(withLeaf?.x509_svid, before?.x509_svid);
  },
);

test(
  'a second agent fails to start when the data directory is locked',
  { timeout: 300_000 },
  async (t) => {
    const { server, socket, start } = await createWorld(t);
    await start();
    rmSync(socket);
    await assert.rejects(start(), (error) => hasCode(error, 'FAILED_PRECONDITION'));
    assert.ok(server.count('AttestAgent') <= 1);
  },
);

test(
  'the agent fails to start on a corrupt data file and leaves the file unchanged',
  { timeout: 300_000 },
  async (t) => {
    const { dataDir, start } = await createWorld(t);
    await (await start()).stop();
    const path = join(dataDir, 'agent-data.json');
    writeFileSync(path, '{"svid":["AAAA');
    await assert.rejects(start(), (error) => hasCode(error, 'STORAGE_CORRUPT'));
    assert.equal(readFileSync(path, 'utf8'), '{"svid":["AAAA');
  },
);

test(
  'the agent serves the identity and bundle over SDS on the Workload API socket',
  { timeout: 300_000 },
  async (t) => {
    const { dial, server, start } = await createWorld(t);
    server.entries = [{ id: 'a', path: '/web', selectors: [mine] }];
    await start();
    const stream = dial().open(secretDiscoveryService.StreamSecrets);
    await stream.send({
      node: { id: 'envoy' },
      resource_names: ['default', 'ROOTCA'],
      type_url: 'type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.Secret',
    });
    const names: string[] = [];
    for await (const { resources } of stream.messages) {
      names.push(...resources.map(({ value }) => Secret.decode(value).name));
      if (names.length >= 2) break;
    }
    assert.deepEqual(names.sort(), ['ROOTCA', 'default']);
    stream.cancel();
  },
);

test(
  'the agent holds an SDS stream that opens while a plugin starts, then answers it',
  { timeout: 300_000 },
  async (t) => {
    const { server, socket, start } = await createWorld(t);
    server.entries = [{ id: 'a', path: '/web', selectors: [mine] }];
    // The relay reveals when the client's first bytes have reached the agent's socket.
    const arrived = Promise.withResolvers<undefined>();
    const relay = createServer((client) => {
      const agent = connect(socket);
      pipeline(client, agent, client, () => undefined);
      client.once('data', () => agent.write('', () => arrived.resolve(undefined)));
    }).listen(`${socket}.relay`);
    t.after(() => relay.close());
    const bound = Promise.withResolvers<undefined>();
    const started = start({
      beforePlugins: () => {
        bound.resolve(undefined);
        return arrived.promise;
      },
    });
    await bound.promise;
    const channel = dialUnix(`${socket}.relay`);
    t.after(() => channel.close());
    const stream = channel.open(secretDiscoveryService.StreamSecrets);
    await stream.send({
      node: { id: 'envoy' },
      resource_names: ['default'],
      type_url: 'type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.Secret',
    });
    await started;
    const { resources } = await next(stream);
    assert.deepEqual(
      resources.map(({ value }) => Secret.decode(value).name),
      ['default'],
    );
    stream.cancel();
  },
);

test(
  'the agent answers calls before the server client is loaded, and serves a waiting stream afterwards',
  { timeout: 300_000 },
  async (t) => {
    const { dial, server, start } = await createWorld(t);
    server.entries = [{ id: 'a', path: '/web', selectors: [mine] }];
    const asked = Promise.withResolvers<undefined>();
    const loaded = Promise.withResolvers<undefined>();
    const loadDialer = () => {
      asked.resolve(undefined);
      return loaded.promise.then(realEdges.loadDialer);
    };
    const started = start({ edges: { ...realEdges, loadDialer } });
    await asked.promise;
    const channel = dial();
    const sds = channel.open(secretDiscoveryService.StreamSecrets);
    await sds.send({ node: { id: 'envoy' }, resource_names: ['default'] });
    const notServing = 2;
    assert.equal((await channel.unary(healthService.Check, {}, header)).status, notServing);
    loaded.resolve(undefined);
    assert.equal((await next(sds)).resources.length, 1);
    await started;
  },
);

test('Health.Watch reports SERVING after the first sync', { timeout: 300_000 }, async (t) => {
  const { dial, server, start } = await createWorld(t);
  await server.stop();
  const agent = await start();
  const channel = dial();
  const watch = async (service: string) => {
    const stream = channel.open(healthService.Watch);
    await stream.send({ service });
    stream.end();
    return stream;
  };
  const whole = await watch('');
  assert.equal((await next(whole)).status, 2);
  assert.equal((await next(await watch('SpiffeWorkloadAPI'))).status, 3);
  await server.start();
  await agent.manager.whenSynced();
  assert.equal((await next(whole)).status, 1);
});

const kubeletIsDown: WorkloadAttestor = {
  name: 'k8s',
  attest: () => Promise.reject(new SpiffeError('UNAVAILABLE', 'the kubelet is down')),
};

test(
  'the agent serves the selectors of one attestor when another fails, and logs the failure and the refusal',
  { timeout: 300_000 },
  async (t) => {
    const { dial, server, start } = await createWorld(t);
    server.entries = [{ id: 'a', path: '/web', selectors: [mine] }];
    const lines: [message: string, fields: LogFields | undefined][] = [];
    const log: Logger = {
      ...silentLogger,
      error: (message, fields) => lines.push([message, fields]),
      child: () => log,
    };
    const agent = await start({ attestors: (own) => [...own, kubeletIsDown], log });
    await agent.manager.whenSynced();
    const [svid] = (await next(fetchSvids(dial()))).svids;
    assert.equal(svid?.spiffe_id, 'spiffe://example.org/web');

    server.entries = [{ id: 'b', path: '/pod', selectors: ['k8s:ns:shop'] }];
    await agent.manager.requestSync();
    const error = await firstError(fetchSvids(dial()));
    assert.equal(error.grpcCode, 'UNAVAILABLE');
    const failed = lines.find(([message]) => message === 'Workload attestor failed')?.[1];
    assert.equal(failed?.plugin_name, 'k8s');
    assert.match(String(failed.error), /the kubelet is down/);
    const refused = lines.find(([message]) => message === 'No identity issued')?.[1];
    assert.equal(refused?.registered, false);
    assert.match(String(refused.reason), /a workload attestor failed/);
  },
);

test(
  'the Workload API and SDS return Unavailable when every attestor fails',
  { timeout: 300_000 },
  async (t) => {
    const { dial, server, start } = await createWorld(t);
    server.entries = [{ id: 'a', path: '/pod', selectors: ['k8s:ns:shop'] }];
    const agent = await start({ attestors: () => [kubeletIsDown] });
    await agent.manager.whenSynced();
    const workload = await firstError(fetchSvids(dial()));
    const envoyStream = dial().open(secretDiscoveryService.StreamSecrets);
    await envoyStream.send({
      node: { id: 'envoy' },
      resource_names: ['default'],
      type_url: 'type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.Secret',
    });
    const sds = await firstError(envoyStream);
    assert.deepEqual([workload.grpcCode, sds.grpcCode], ['UNAVAILABLE', 'UNAVAILABLE']);
    assert.match(workload.message, /workload attestation failed/);
  },
);

for (const [keyManager, warnings] of [
  ['memory', 1],
  ['disk', 0],
] as const) {
  test(
    `the agent logs ${warnings} restart warnings for a join token with the ${keyManager} key manager`,
    { timeout: 300_000 },
    async (t) => {
      const { configPath, start } = await createWorld(t);
      const text = readFileSync(configPath, 'utf8');
      if (keyManager === 'memory')
        writeFileSync(configPath, text.replace(/"disk".*/, '"memory" { plugin_data {} }'));
      const warned: string[] = [];
      const log: Logger = {
        ...silentLogger,
        warn: (message) => warned.push(message),
        child: () => log,
      };
      await (await start({ log })).manager.whenSynced();
      assert.equal(
        warned.filter((message) => message.includes('a restart will lose its key')).length,
        warnings,
      );
    },
  );
}

test("the agent stores its own key, but not a workload's", async (t) => {
  const { agent, dial, dataDir } = await createServing(t);
  const { svids } = await next(fetchSvids(dial()));
  const key = Buffer.from(svids[0]!.x509_svid_key);
  await agent.stop();
  const { d = '' } = createPrivateKey({ key, format: 'der', type: 'pkcs8' }).export({
    format: 'jwk',
  });
  const files = readdirSync(dataDir, { recursive: true, withFileTypes: true }).filter((one) =>
    one.isFile(),
  );
  assert.ok(files.some(({ name }) => name === 'keys.json'));
  for (const { parentPath, name } of files) {
    const bytes = readFileSync(join(parentPath, name));
    const texts =
      bytes
        .toString()
        .replaceAll(/\n|\\n/g, '')
        .match(/[\w+/]{40,}/g) ?? [];
    for (const stored of [bytes, ...texts.map((text) => Buffer.from(text, 'base64'))])
      assert.ok(!stored.includes(Buffer.from(d, 'base64url')), name);
  }
});
