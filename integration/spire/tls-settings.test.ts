// `require_pq_kem` and metrics over TLS, with SPIRE's programs as counterparts and as the reference.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { get, type RequestOptions } from 'node:https';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { connect, type ConnectionOptions } from 'node:tls';
import { freePort } from '../../testkit/network/free-port.ts';
import { RunningAgent, startAgent } from '../harness/agent.ts';
import { eventually, when } from '../harness/poll.ts';
import { RunningServer, startServer } from '../harness/server.ts';
import { createWebPki } from '../harness/web-pki.ts';
import { inWorkspace, type Workspace } from '../harness/workspace.ts';
import { blockOf } from './attested-nodes.ts';
import { issue, type Issued } from './openssl-pki.ts';
import { fetchIds, ours, ownSelector, pairings, spire } from './peers.ts';

const pq = 'require_pq_kem = true';
const local = { host: '127.0.0.1', rejectUnauthorized: false };
const prometheus = (port: number, tls: string) =>
  `telemetry { Prometheus { host = "127.0.0.1" port = ${port} tls { ${tls} } } }`;

async function shakesHands(port: number, options: ConnectionOptions): Promise<boolean> {
  const socket = connect({ ...local, port, ALPNProtocols: ['h2', 'http/1.1'], ...options });
  return once(socket, 'secureConnect')
    .then(
      () => true,
      () => false,
    )
    .finally(() => socket.destroy());
}

/** Returns the metrics, or the empty text if the connection is refused. */
function scrape(port: number, options: RequestOptions): Promise<string> {
  return new Promise((resolve) => {
    const request = get({ ...local, port, agent: false, ...options }, (response) =>
      resolve(text(response)),
    );
    request.on('error', () => resolve(''));
  });
}

async function mint(workspace: Workspace, server: RunningServer, name: string) {
  mkdirSync(workspace.path(name));
  await server.cli(
    'x509',
    'mint',
    '-spiffeID',
    `spiffe://demo.test/${name}`,
    '-write',
    workspace.path(name),
  );
  const [cert, key] = ['svid.pem', 'key.pem'].map((file) =>
    readFileSync(workspace.path(name, file)),
  );
  return { cert, key };
}

for (const { name, programs } of pairings) {
  test(`with require_pq_kem on both sides, ${name} serves, and Sigil's ports take no other key exchange`, () =>
    inWorkspace(async (workspace) => {
      const [bundlePort, metricsPort, agentPort] = [
        await freePort(),
        await freePort(),
        await freePort(),
      ];
      const endpoint = `bundle_endpoint { address = "127.0.0.1" port = ${bundlePort} profile "https_spiffe" {} }`;
      const server = await startServer(workspace, {
        programs,
        settings: [`experimental { ${pq} }`, `federation { ${endpoint} }`],
        sections: [prometheus(metricsPort, 'use_spire_svid = true')],
      });
      const sections = [prometheus(agentPort, 'use_spire_svid = true')];
      const agent = await startAgent(workspace, server, { programs, experimental: [pq], sections });
      await server.createEntry({
        spiffeId: 'spiffe://demo.test/web',
        parentId: agent.nodeId,
        selectors: [ownSelector],
      });
      await eventually('the workload has its identity', async () =>
        when((await fetchIds(agent)).length === 1),
      );
      for (const [what, port] of Object.entries({
        api: server.port,
        bundlePort,
        metricsPort,
        agentPort,
      })) {
        for (const ecdhCurve of ['X25519MLKEM768', 'SecP256r1MLKEM768', 'SecP384r1MLKEM1024']) {
          assert.ok(await shakesHands(port, { ecdhCurve }), ecdhCurve);
        }
        // spire-server 1.15.3 does not enforce the setting on these two ports.
        const isLax = programs.server === spire.server && [server.port, bundlePort].includes(port);
        assert.equal(await shakesHands(port, { ecdhCurve: 'X25519:P-256' }), isLax, what);
        assert.ok(isLax || !(await shakesHands(port, { maxVersion: 'TLSv1.2' })), what);
      }
    }));
}

test('with require_pq_kem, the agent and a nested server refuse a spire-server without ML-KEM', () =>
  inWorkspace(async (workspace) => {
    const env = { GODEBUG: 'tlsmlkem=0' };
    const classical = await startServer(workspace, { programs: spire, name: 'classical', env });
    const usual = await startAgent(workspace, classical, { programs: ours, name: 'usual' });
    const strict = new RunningAgent(workspace, classical, { programs: ours, experimental: [pq] });
    writeFileSync(strict.bundlePath, await classical.bundlePem());
    await strict
      .launch('-joinToken', await classical.joinToken(strict.nodeId))
      .printed(/handshake failure/);

    const names = ['-spiffeID', 'spiffe://demo.test/nested', '-parentID', usual.nodeId];
    await classical.json('entry', 'create', ...names, '-selector', ownSelector, '-downstream');
    const data = {
      server_address: '127.0.0.1',
      server_port: classical.port,
      workload_api_socket: usual.socketPath,
      experimental: { require_pq_kem: true },
    };
    const options = {
      programs: ours,
      name: 'nested',
      plugins: [`UpstreamAuthority ${blockOf('spire', data)}`],
    };
    await new RunningServer(workspace, options, await freePort())
      .launch()
      .printed(/handshake failure/);
  }));

for (const [name, programs] of Object.entries({ Sigil: ours, SPIRE: spire })) {
  test(`${name} serves metrics with its X509-SVID, only to authorized SPIFFE IDs`, () =>
    inWorkspace(async (workspace) => {
      const [serverPort, agentPort] = [await freePort(), await freePort()];
      const tls = 'use_spire_svid = true authorized_spiffe_ids = ["spiffe://demo.test/scraper"]';
      const server = await startServer(workspace, {
        programs,
        sections: [prometheus(serverPort, tls)],
      });
      await startAgent(workspace, server, { programs, sections: [prometheus(agentPort, tls)] });
      const stranger = await startServer(workspace, { programs: spire, name: 'stranger' });
      const [scraper, other] = [
        await mint(workspace, server, 'scraper'),
        await mint(workspace, server, 'other'),
      ];
      const forged = await inWorkspace((own) => mint(own, stranger, 'scraper'));
      const trust = {
        ca: await server.bundlePem(),
        rejectUnauthorized: true,
        checkServerIdentity: () => undefined,
      };
      for (const port of [serverPort, agentPort]) {
        await eventually('the metrics are served', async () =>
          when((await scrape(port, { ...trust, ...scraper })).includes('# TYPE')),
        );
        for (const client of [other, forged, {}]) assert.equal(await scrape(port, client), '');
      }
    }));

  test(`${name} serves metrics with a certificate from files, only to clients of client_ca_file`, () =>
    inWorkspace(async (workspace) => {
      const [port, own] = [await freePort(), createWebPki(workspace, 'own')];
      const clientCa = issue(workspace, {});
      const tls = `cert_file = "${own.certPath}" key_file = "${own.keyPath}" client_ca_file = "${clientCa.certPath}"`;
      await startServer(workspace, { programs, sections: [prometheus(port, tls)] });
      const clientOf = (issuer?: Issued) => {
        const { certPath, keyPath } = issue(
          workspace,
          { extensions: ['extendedKeyUsage=clientAuth'] },
          issuer,
        );
        return { cert: readFileSync(certPath), key: readFileSync(keyPath) };
      };
      const trust = {
        ca: readFileSync(own.rootPath),
        rejectUnauthorized: true,
        servername: 'localhost',
      };
      assert.match(await scrape(port, { ...trust, ...clientOf(clientCa) }), /# TYPE/);
      for (const client of [clientOf(), {}]) assert.equal(await scrape(port, client), '');
    }));
}
