import assert from 'node:assert/strict';
import { randomUUID, verify } from 'node:crypto';
import { once } from 'node:events';
import { copyFileSync, mkdirSync, readFileSync } from 'node:fs';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { after, test } from 'node:test';
import type { ManagedKey } from '../../common/keymanager/key-manager.ts';
import { publicKeyFromSpki } from '../../common/x509/keys.ts';
import { hashicorpVault } from '../../server/plugins/KeyManager/hashicorp_vault/hashicorp-vault.ts';
import { FakeClock } from '../../testkit/fake-clock.ts';
import { withPostgres } from '../../testkit/database/postgres.ts';
import { freePort } from '../../testkit/network/free-port.ts';
import { keyManagerSuite } from '../../testkit/suites/key-manager-suite.ts';
import { eventually, when } from '../harness/poll.ts';
import { startServer } from '../harness/server.ts';
import { inWorkspace, projectRoot, Workspace } from '../harness/workspace.ts';
import { blockOf } from './attested-nodes.ts';
import { checkTakeover } from './key-service-takeover.ts';
import { checkSharedKeys } from './shared-keys.ts';
import { startVault } from './vault-server.ts';

const shared = new Workspace();
const ending = new AbortController();
after(() => {
  ending.abort();
  return shared.dispose();
});
const vault = await startVault(shared);
const page = readFileSync(
  `${projectRoot}/docs/plugins/server_keymanager_hashicorp_vault.md`,
  'utf8',
);
await vault.call('POST', 'sys/mounts/transit', { type: 'transit' });
await vault.call('PUT', 'sys/policies/acl/sigil', {
  policy: page.match(/path "transit.*/g)?.join('\n'),
});
const { auth } = await vault.call('POST', 'auth/token/create', { policies: ['sigil'] });
const access = {
  vault_addr: vault.address,
  ca_cert_path: vault.caPath,
  token_auth: { token: (auth as { client_token: string }).client_token },
};

async function open(identifier: string, more: object = {}, env = {}) {
  const config = hashicorpVault.config.parse({
    ...access,
    key_identifier_value: identifier,
    ...more,
  });
  return hashicorpVault.create(config, { clock: new FakeClock(), env, signal: ending.signal });
}

async function namesOf(identifier: string): Promise<string[]> {
  const { keys } = (await vault.call('LIST', 'transit/keys'))['data'] as { keys: string[] };
  return keys.filter((name) => name.startsWith(identifier));
}

async function assertSigns(key: ManagedKey | undefined): Promise<void> {
  assert.ok(key);
  const data = Buffer.from('data');
  assert.ok(verify('sha256', data, publicKeyFromSpki(key.publicKeyDer), await key.sign(data)));
}

/** Forwards connections to Vault, except while `isDown`. */
async function startRelay(workspace: Workspace) {
  const sockets: Socket[] = [];
  const server = createServer((client) => {
    relay.connections++;
    if (relay.isDown) return void client.destroy();
    const upstream = connect(Number(new URL(vault.address).port), '127.0.0.1');
    for (const socket of [client, upstream]) sockets.push(socket.on('error', () => undefined));
    client.pipe(upstream).pipe(client);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const relay = {
    address: `https://127.0.0.1:${(server.address() as AddressInfo).port}`,
    connections: 0,
    isDown: false,
    cut() {
      relay.isDown = true;
      for (const socket of sockets) socket.destroy();
    },
  };
  workspace.defer(() => {
    relay.cut();
    server.close();
  });
  return relay;
}

keyManagerSuite('hashicorp_vault', () => open(randomUUID()), { isService: true });

test('hashicorp_vault finds its keys again, and not those of an identifier that starts with its own', async () => {
  const key = await (await open('east')).generateKey('a', 'ec-p256');
  await (await open('east-2')).generateKey('b', 'ec-p256');
  const found = (await open('east')).getKeys();
  assert.deepEqual(
    found.map(({ id, publicKeyDer }) => [id, publicKeyDer]),
    [['a', key.publicKeyDer]],
  );
});

test('hashicorp_vault keeps signing with the same key after it is rotated in Vault', async () => {
  const key = await (await open('rotated')).generateKey('a', 'ec-p256');
  await vault.call('POST', `transit/keys/${(await namesOf('rotated')).join()}/rotate`);
  await assertSigns(key);
  assert.deepEqual((await open('rotated')).getKey('a')?.publicKeyDer, key.publicKeyDer);
});

test('hashicorp_vault fails to start without its mount, instead of finding no keys', async () => {
  const more = { transit_engine_path: 'none', token_auth: { token: vault.rootToken } };
  await assert.rejects(open('a', more), /failed to list the keys.*none\/keys.*404/);
});

test('hashicorp_vault needs exactly one key identifier and one login', async () => {
  await assert.rejects(open(''), /exactly one of key_identifier_file and key_identifier_value/);
  await assert.rejects(open('a', { cert_auth: {} }), /exactly one of token_auth/);
});

test('hashicorp_vault keeps its token after a 403 when its secret ID allows no second login', async () => {
  const dataOf = async (method: string, path: string) =>
    (await vault.call(method, `auth/approle/role/once/${path}`))['data'] as Record<string, string>;
  await vault.call('POST', 'sys/auth/approle', { type: 'approle' });
  await vault.call('POST', 'auth/approle/role/once', {
    token_policies: 'sigil,extra',
    secret_id_num_uses: 1,
  });
  const approle_auth = {
    approle_id: (await dataOf('GET', 'role-id'))['role_id'],
    approle_secret_id: (await dataOf('POST', 'secret-id'))['secret_id'],
  };
  const keys = await open('once', { token_auth: undefined, approle_auth });
  const key = await keys.generateKey('a', 'ec-p256');
  await vault.call('PUT', 'sys/policies/acl/extra', {
    policy: 'path "transit/keys/*" { capabilities = ["deny"] }',
  });
  await assert.rejects(keys.generateKey('b', 'ec-p256'), /status 403.*a new login failed too/s);
  await assertSigns(key);
});

test('hashicorp_vault says what to do about a token that has reached its maximum TTL', async () => {
  const created = await vault.call('POST', 'auth/token/create', {
    policies: ['sigil'],
    explicit_max_ttl: '1s',
  });
  const token_auth = { token: (created['auth'] as { client_token: string }).client_token };
  // The first failure has no advice if the token expires between the login and the next request.
  await eventually('the token expires', () =>
    open('a', { token_auth }).then(() => undefined, String),
  );
  await assert.rejects(
    open('a', { token_auth }),
    /has reached its maximum TTL; restart the server with a periodic token/,
  );
});

test("hashicorp_vault honours the variables of Vault's client", async () => {
  mkdirSync(shared.path('cas', 'company'), { recursive: true });
  copyFileSync(vault.caPath, shared.path('cas', 'company', 'ca.pem'));
  const strict = { vault_addr: vault.strictAddress, ca_cert_path: '' };
  const env = {
    VAULT_CLIENT_CERT: vault.clientCertPath,
    VAULT_CLIENT_KEY: vault.clientKeyPath,
    VAULT_CAPATH: shared.path('cas'),
    VAULT_TLS_SERVER_NAME: 'vault.test',
  };
  for (const name of Object.keys(env))
    await assert.rejects(open('env', strict, { ...env, [name]: '' }));
  for (const working of [
    env,
    { ...env, VAULT_CAPATH: '', VAULT_CACERT_BYTES: readFileSync(vault.caPath, 'utf8') },
    { VAULT_AGENT_ADDR: `unix://${vault.socketPath}` },
  ]) {
    await assertSigns(
      await (await open(randomUUID(), strict, working)).generateKey('a', 'ec-p256'),
    );
  }
});

test('hashicorp_vault reuses its connection for signatures', async () => {
  const relay = await startRelay(shared);
  const key = await (
    await open('pooled', { vault_addr: relay.address })
  ).generateKey('a', 'ec-p256');
  const before = relay.connections;
  for (let count = 0; count < 5; count++) await assertSigns(key);
  assert.equal(relay.connections, before + 1);
});

test('a server is not healthy during an outage of Vault, and recovers without any request', () =>
  inWorkspace(async (workspace) => {
    const [relay, port, healthPort] = [
      await startRelay(workspace),
      await freePort(),
      await freePort(),
    ];
    const data = {
      ...access,
      vault_addr: relay.address,
      key_identifier_file: workspace.path('id'),
    };
    const server = await startServer(workspace, {
      keyManagerPlugin: `KeyManager ${blockOf('hashicorp_vault', data)}`,
      sections: [
        `telemetry { Prometheus { host = "127.0.0.1" port = ${port} } }`,
        `health_checks { listener_enabled = true bind_address = "127.0.0.1" bind_port = ${healthPort} }`,
      ],
    });
    const mint = () => server.cli('x509', 'mint', '-spiffeID', 'spiffe://demo.test/web');
    const metrics = async () => (await fetch(`http://127.0.0.1:${port}/metrics`)).text();

    relay.cut();
    assert.match((await mint()).stderr, /the key service failed to sign/);
    await server.process.printed(/Failed to sign with the key service.*Vault POST transit\/sign/);
    assert.match(await metrics(), /^spire_server_key_manager_signing_failing\S* 1$/m);
    assert.match((await server.cli('healthcheck')).stderr, /NOT_SERVING/);
    const namesFailure = async () => {
      const answer = await fetch(`http://127.0.0.1:${healthPort}/ready`);
      assert.ok(answer.ok);
      return /failed to sign/.test(await answer.text());
    };
    await eventually('the health check names the failure', async () => when(await namesFailure()));

    relay.isDown = false;
    await eventually('the server signs again', async () => when(!(await namesFailure())));
    assert.match(await metrics(), /^spire_server_key_manager_signing_failing\S* 0$/m);
    assert.deepEqual([(await server.cli('healthcheck')).code, (await mint()).code], [0, 0]);
    server.process.kill('SIGTERM');
    assert.deepEqual(await server.process.ended(), { code: 0, signal: null });
    assert.ok(!server.process.output.includes(access.token_auth.token));
  }));

test('sigil-server takes over the keys that spire-server keeps in Vault', () =>
  inWorkspace((workspace) => {
    const path = workspace.path('id');
    const keyManagerPlugin = `KeyManager ${blockOf('hashicorp_vault', { ...access, key_identifier_file: path })}`;
    return checkTakeover(workspace, { keyManagerPlugin }, () =>
      namesOf(readFileSync(path, 'utf8')),
    );
  }));

await withPostgres('servers with one key identifier', (postgres) => {
  test('take turns at rotating one CA in Vault', () =>
    inWorkspace(async (workspace) => {
      const options = {
        datastore: [
          'database_type = "postgres"',
          `connection_string = "${await postgres.emptySchema()}"`,
        ],
        keyManagerPlugin: `KeyManager ${blockOf('hashicorp_vault', { ...access, key_identifier_value: 'twins' })}`,
      };
      await checkSharedKeys(workspace, options, async () => (await namesOf('twins')).length);
    }));
});
