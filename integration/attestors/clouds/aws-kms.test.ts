import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { after, test, type TestContext } from 'node:test';
import { KMS } from '@aws-sdk/client-kms';
import { parseTrustDomain } from '../../../common/spiffe/trust-domain.ts';
import { awsKms } from '../../../server/plugins/KeyManager/aws_kms/aws-kms.ts';
import { findRolePolicy } from '../../../server/plugins/KeyManager/aws_kms/key-policy.ts';
import { withPostgres } from '../../../testkit/database/postgres.ts';
import { RecordedLog } from '../../../testkit/envoy/envoy-service.ts';
import { FakeClock, until } from '../../../testkit/fake-clock.ts';
import { keyManagerSuite } from '../../../testkit/suites/key-manager-suite.ts';
import { temporaryFolder } from '../../../testkit/temporary-folder.ts';
import { eventually, when } from '../../harness/poll.ts';
import { startServer } from '../../harness/server.ts';
import { inWorkspace } from '../../harness/workspace.ts';
import { blockOf } from '../../spire/attested-nodes.ts';
import { checkTakeover } from '../../spire/key-service-takeover.ts';
import { checkSharedKeys } from '../../spire/shared-keys.ts';
import './host.ts';
import { startMoto } from './moto.ts';

const moto = await startMoto();
const kms = new KMS(moto.options);
const access = { ...moto.data, region: moto.options.region };
const ending = new AbortController();
after(() => ending.abort());
const aliasOf = (identifier: string, id: string) =>
  `alias/SPIRE_SERVER/demo_test/${identifier}/${id}`;
const describe = async (KeyId: string) => (await kms.describeKey({ KeyId })).KeyMetadata!;

async function open(identifier: string, more: object = {}, host: object = {}) {
  const config = awsKms.config.parse({ ...access, key_identifier_value: identifier, ...more });
  const trustDomain = parseTrustDomain('demo.test');
  return awsKms.create(config, {
    trustDomain,
    clock: new FakeClock(),
    signal: ending.signal,
    ...host,
  });
}

async function tagsOf(alias: string) {
  const { Tags = [] } = await kms.listResourceTags({ KeyId: (await describe(alias)).KeyId });
  return Object.fromEntries(Tags.map(({ TagKey = '', TagValue }) => [TagKey, TagValue]));
}

/** Forwards to moto and records the calls to KMS. Answers those in `errors` with the error of that name. */
async function startRelay(t: TestContext) {
  const [calls, errors] = [[] as string[], new Map<string, string>()];
  const server = createServer((incoming, response) => {
    const { method, headers } = incoming;
    const call = headers['x-amz-target']?.toString().replace('TrentService.', '') ?? '';
    if (call !== '') calls.push(call);
    if (errors.has(call)) {
      response.writeHead(400).end(JSON.stringify({ __type: errors.get(call), message: 'refused' }));
      return;
    }
    incoming.pipe(
      request(access.endpoint, { method, headers }, (answer) =>
        answer.pipe(response.writeHead(answer.statusCode ?? 500, answer.headers)),
      ),
    );
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => server.close().closeAllConnections());
  return { calls, errors, endpoint: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

keyManagerSuite('aws_kms', () => open(randomUUID()), { isService: true });

test("aws_kms only reads at startup, and finds its own keys but not another server's", async (t) => {
  const key = await (await open('east')).generateKey('a.b', 'ec-p256');
  for (const other of ['east-2', 'east/2']) await (await open(other)).generateKey('c', 'ec-p256');
  const { calls, endpoint } = await startRelay(t);
  const found = (await open('east', { endpoint })).getKeys();
  assert.deepEqual(
    found.map(({ id, publicKeyDer }) => [id, publicKeyDer]),
    [['a.b', key.publicKeyDer]],
  );
  assert.deepEqual(calls, ['ListAliases', 'GetPublicKey']);
  assert.equal(
    (await describe(aliasOf('east', 'a_2eb'))).Description,
    'SPIRE_SERVER_KEY/demo_test/a.b',
  );
});

test('aws_kms keeps the old key until the alias has moved, and a retry creates no further key', async (t) => {
  const { calls, errors, endpoint } = await startRelay(t);
  const keys = await open('retry', { endpoint });
  await keys.generateKey('a', 'ec-p256');
  const { KeyId: old = '' } = await describe(aliasOf('retry', 'a'));
  errors.set('UpdateAlias', 'AccessDeniedException');
  await assert.rejects(keys.generateKey('a', 'ec-p256'), { code: 'UNAVAILABLE' });
  assert.equal((await describe(old)).KeyState, 'Enabled');
  errors.clear();
  await keys.generateKey('a', 'ec-p256');
  await eventually('the old key is pending deletion', async () =>
    when((await describe(old)).KeyState === 'PendingDeletion'),
  );
  assert.equal((await describe(aliasOf('retry', 'a'))).KeyState, 'Enabled');
  assert.equal(calls.filter((call) => call === 'CreateKey').length, 2);
});

test('aws_kms waits until KMS shows a new key', async (t) => {
  const { calls, errors, endpoint } = await startRelay(t);
  const clock = new FakeClock();
  const keys = await open('invisible', { endpoint }, { clock });
  const waits = t.mock.method(clock, 'sleep', () => {
    errors.delete(calls.at(-1) ?? '');
    return Promise.resolve();
  });
  for (const call of ['GetPublicKey', 'CreateAlias', 'Sign']) errors.set(call, 'NotFoundException');
  await (await keys.generateKey('a', 'ec-p256')).sign(Buffer.from('a'));
  assert.equal(waits.mock.callCount(), 3);
});

/** Returns the keys of a region that can sign. A test that counts keys has a region of its own. */
async function signingKeysIn(region: string) {
  const own = new KMS({ ...moto.options, region });
  const { Keys = [] } = await own.listKeys({});
  const all = await Promise.all(Keys.map(({ KeyId }) => own.describeKey({ KeyId })));
  return all.flatMap(({ KeyMetadata: key }) =>
    key?.Enabled && key.KeyUsage === 'SIGN_VERIFY' ? [key.KeyId ?? ''] : [],
  );
}

const pluginIn = (region: string) =>
  `KeyManager ${blockOf('aws_kms', { ...access, region, key_identifier_value: 'fixed' })}`;

test('a server with SQLite in memory has two keys in KMS after three starts', () =>
  inWorkspace(async (workspace) => {
    const datastore = ['database_type = "sqlite3"', 'connection_string = ":memory:"'];
    for (let start = 0; start < 3; start++) {
      const server = await startServer(workspace, {
        datastore,
        keyManagerPlugin: pluginIn('eu-west-2'),
      });
      await eventually('there are two keys', async () =>
        when((await signingKeysIn('eu-west-2')).length === 2),
      );
      await server.process.stop();
    }
  }));

await withPostgres('servers with one key identifier', (postgres) => {
  test('take turns at rotating one CA in KMS', () =>
    inWorkspace(async (workspace) => {
      const datastore = [
        'database_type = "postgres"',
        `connection_string = "${await postgres.emptySchema()}"`,
      ];
      const options = { datastore, keyManagerPlugin: pluginIn('eu-west-3') };
      await checkSharedKeys(
        workspace,
        options,
        async () => (await signingKeysIn('eu-west-3')).length,
      );
    }));
});

test('aws_kms retries a throttled signature, reports it, and signs again', async (t) => {
  const { calls, errors, endpoint } = await startRelay(t);
  const host = { clock: new FakeClock(), log: new RecordedLog() };
  const key = await (await open('throttled', { endpoint }, host)).generateKey('a', 'ec-p256');
  errors.set('Sign', 'ThrottlingException');
  await assert.rejects(key.sign(Buffer.from('a')), { code: 'UNAVAILABLE' });
  assert.equal(calls.filter((call) => call === 'Sign').length, 3);
  assert.match(host.log.lines.join(), /Failed to sign.*ThrottlingException/);
  errors.clear();
  await host.clock.advance(1_000);
  await key.sign(Buffer.from('a'));
});

test("aws_kms writes the user's and SPIRE's tags, and refreshes alias and tags", async (t) => {
  const { calls, endpoint } = await startRelay(t);
  const clock = new FakeClock(1_000_000);
  const more = { endpoint, enable_tag_based_key_discovery: true, key_tags: { team: 'identity' } };
  await (await open('tagged', more, { clock })).generateKey('a', 'ec-p256');
  assert.deepEqual(await tagsOf(aliasOf('tagged', 'a')), {
    team: 'identity',
    'spire-server-td': 'demo.test',
    'spire-server-id': 'tagged',
    'spire-active': 'true',
    'spire-key-id': 'a',
    'spire-last-update': '1000',
  });
  await clock.advance(60_000);
  await eventually('the tag is refreshed', async () =>
    when((await tagsOf(aliasOf('tagged', 'a')))['spire-last-update'] === '1060'),
  );
  assert.ok(calls.includes('UpdateAlias'));
});

test('aws_kms neither takes back nor deletes the key of a server with the same identifier', async () => {
  const host = { clock: new FakeClock(), log: new RecordedLog() };
  const [first, second] = [await open('twin', {}, host), await open('twin')];
  await first.generateKey('a', 'ec-p256');
  const { KeyId: own = '' } = await describe(aliasOf('twin', 'a'));
  await assert.rejects(second.generateKey('a', 'ec-p256'), /names another server's key/);
  // Moves the alias, as SPIRE would.
  await second.generateKey('b', 'ec-p256');
  const { KeyId: TargetKeyId } = await describe(aliasOf('twin', 'b'));
  await kms.updateAlias({ AliasName: aliasOf('twin', 'a'), TargetKeyId });
  await host.clock.advance(60_000);
  await until(() => host.log.lines.some((line) => line.includes('Failed to mark a key')));
  assert.notEqual((await describe(aliasOf('twin', 'a'))).KeyId, own);
  assert.equal((await describe(own)).KeyState, 'Enabled');
});

test('aws_kms fails to start while an alias names a disabled key', async () => {
  await (await open('disabled')).generateKey('a', 'ec-p256');
  await kms.disableKey({ KeyId: (await describe(aliasOf('disabled', 'a'))).KeyId });
  await assert.rejects(open('disabled'), /alias\/SPIRE_SERVER\/demo_test\/disabled\/a: .*disabled/);
});

test('aws_kms gives a new key the policy of key_policy_file', async () => {
  const path = join(temporaryFolder(), 'policy.json');
  const policy = JSON.stringify({
    Statement: [{ Effect: 'Allow', Principal: '*', Action: 'kms:*', Resource: '*' }],
  });
  await assert.rejects(open('policy', { key_policy_file: path }), /unable to read key_policy_file/);
  writeFileSync(path, policy);
  await (await open('policy', { key_policy_file: path })).generateKey('a', 'ec-p256');
  const { KeyId } = await describe(aliasOf('policy', 'a'));
  assert.equal((await kms.getKeyPolicy({ KeyId, PolicyName: 'default' })).Policy, policy);
});

test('findRolePolicy lets only an assumed role use a key', () => {
  assert.equal(findRolePolicy('arn:aws:iam::123:user/a'), undefined);
  assert.partialDeepStrictEqual(
    JSON.parse(findRolePolicy('arn:aws-cn:sts::123:assumed-role/ca/i-1')!),
    {
      Statement: [
        { Principal: { AWS: 'arn:aws-cn:iam::123:role/ca' }, Action: ['kms:*'] },
        {
          Principal: { AWS: 'arn:aws-cn:iam::123:root' },
          Action: ['kms:Describe*', 'kms:List*', 'kms:Get*'],
        },
      ],
    },
  );
});

for (const [data, rule] of [
  [{ key_identifier_file: '/id' }, /exactly one of key_identifier_file/],
  [{ key_identifier_value: 'a.b' }, /must be up to 256 letters/],
  [{ key_tags: { 'Spire-x': 'a' } }, /are reserved/],
  [{ key_tags: { a: '*' } }, /must have only letters/],
] as const)
  test(`aws_kms rejects ${JSON.stringify(data)}`, () => assert.rejects(open('a', data), rule));

test('sigil-server takes over the keys that spire-server keeps in KMS', () =>
  inWorkspace((workspace) => {
    const region = 'eu-north-1';
    const data = { ...access, region, key_identifier_file: workspace.path('id') };
    // SPIRE ignores the key `endpoint`.
    const env = { AWS_ENDPOINT_URL: access.endpoint, AWS_EC2_METADATA_DISABLED: 'true' };
    return checkTakeover(
      workspace,
      { env, keyManagerPlugin: `KeyManager ${blockOf('aws_kms', data)}` },
      () => signingKeysIn(region),
    );
  }));
