// Tests `tls_config`, `log_file_rotation` and `join_token_file` on running programs.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { connect, type ConnectionOptions } from 'node:tls';
import { freePort } from '../../../testkit/network/free-port.ts';
import { RunningAgent, startAgent } from '../../harness/agent.ts';
import { eventually, when } from '../../harness/poll.ts';
import { startServer } from '../../harness/server.ts';
import { inWorkspace } from '../../harness/workspace.ts';

function shakesHands(port: number, options: ConnectionOptions): Promise<boolean> {
  const socket = connect({
    host: '127.0.0.1',
    port,
    rejectUnauthorized: false,
    ALPNProtocols: ['h2', 'http/1.1'],
    ...options,
  });
  return once(socket, 'secureConnect')
    .then(
      () => true,
      () => false,
    )
    .finally(() => socket.destroy());
}

test('tls_config restricts the gRPC and HTTPS listeners, and log_file_rotation causes a warning', () =>
  inWorkspace(async (workspace) => {
    const [bundlePort, metricsPort] = [await freePort(), await freePort()];
    const rotation = 'log_file_rotation { max_size_mb = 1 }';
    const server = await startServer(workspace, {
      settings: [
        rotation,
        'tls_config { cipher_suites = ["TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"] curve_preferences = ["secp384r1"] }',
        `federation { bundle_endpoint { address = "127.0.0.1" port = ${bundlePort} } }`,
      ],
    });
    const old = { maxVersion: 'TLSv1.2' } as const;
    for (const port of [server.port, bundlePort]) {
      const clients = [
        {},
        old,
        { ...old, ciphers: 'ECDHE-ECDSA-AES128-GCM-SHA256' },
        { ecdhCurve: 'X25519' },
      ];
      assert.deepEqual(await Promise.all(clients.map((one) => shakesHands(port, one))), [
        true,
        true,
        false,
        false,
      ]);
    }
    const agent = await startAgent(workspace, server, {
      settings: [rotation, 'tls_config { min_tls_version = "VersionTLS13" }'],
      sections: [
        `telemetry { Prometheus { host = "127.0.0.1" port = ${metricsPort} tls { use_spire_svid = true } } }`,
      ],
    });
    assert.equal(await shakesHands(metricsPort, {}), true);
    assert.equal(await shakesHands(metricsPort, old), false);
    for (const one of [server, agent])
      assert.match(one.process.output, /log_file_rotation has no effect/);
  }));

test('a running agent attests with a token that was written to join_token_file after its start', () =>
  inWorkspace(async (workspace) => {
    const server = await startServer(workspace);
    const path = workspace.path('token');
    const agent = new RunningAgent(workspace, server, {
      settings: [`join_token_file = "${path}"`],
    });
    const logs = (text: string) =>
      eventually(text, () => when(agent.process.output.includes(text)));
    writeFileSync(path, 'used');
    // Without a bundle the agent retries within seconds, and after a refusal much later.
    writeFileSync(agent.bundlePath, '');
    agent.launch();
    await logs('Failed to attest');
    writeFileSync(path, await server.joinToken(agent.nodeId));
    writeFileSync(agent.bundlePath, await server.bundlePem());
    await logs('Node attestation was successful');
  }));
