import assert from 'node:assert/strict';
import { test } from 'node:test';
import { idOf, injected } from '../../testkit/mesh/mesh.ts';
import { apisSchema } from './outside-apis.ts';

const apis = apisSchema.parse({
  billing: { host: 'api.example.com', spiffe_ids: [idOf('web')], audience: 'billing' },
  mail: { host: 'mail.example.com', spiffe_ids: [idOf('*')], secret: 'mail-key' },
});
const podOf = (annotation: string, serviceAccountName = 'web') => ({
  metadata: { annotations: { 'sigil/apis': annotation } },
  spec: { serviceAccountName, containers: [{ name: 'app', ports: [{ containerPort: 8080 }] }] },
});
const admit = <Pod extends ReturnType<typeof podOf>>(pod: Pod) =>
  injected(pod, 'strict', {}, { apis });

test("the sidecar asks for its own identity's token, and alone mounts a static key, also after a second admission", () => {
  const pod = admit(podOf('billing=9001, mail=9002'));
  const { containers, initContainers = [], volumes = [] } = pod.spec;
  assert.match(
    JSON.stringify(initContainers.at(-1)?.['args']),
    new RegExp(`token:billing:${idOf('web')}`),
  );
  assert.deepEqual(volumes.at(-1), {
    name: 'sigil-key-mail',
    secret: { secretName: 'mail-key', items: [{ key: 'key', path: 'key' }] },
  });
  const mounting = [...containers, ...initContainers].filter((one) =>
    JSON.stringify(one).includes('sigil-key-mail'),
  );
  assert.deepEqual(
    mounting.map(({ name }) => name),
    ['sigil-proxy'],
  );
  assert.deepEqual(admit(pod), pod);
});

for (const [annotation, account, message] of [
  ['payroll=9001', 'web', /unknown API payroll.*which has: billing, mail/],
  ['constructor=9001', 'web', /unknown API/],
  ['billing=9001', 'report', /sa\/report may not use.*spiffe_ids/],
  ['billing=8080', 'web', /the port 8080.*choose another/],
  ['billing=15001', 'web', /the port 15001/],
  ['billing=9001,mail=9001', 'web', /gives mail the port 9001/],
  ['billing=9001,billing=9002', 'web', /twice/],
  ['billing', 'web', /such as "billing=9001/],
  ['billing=80', 'web', /from 1024/],
] as const)
  test(`the webhook refuses sigil/apis=${annotation} for the account ${account}`, () => {
    assert.throws(() => admit(podOf(annotation, account)), { code: 'INVALID_ARGUMENT', message });
  });

test('an API needs either an audience or a secret, and an HTTPS endpoint', () => {
  const common = { host: 'api.example.com', spiffe_ids: [idOf('web')] };
  for (const [fields, key] of [
    [{}, 'audience'],
    [{ audience: 'a', secret: 'b' }, 'audience'],
    [{ audience: 'a', grant: 'jwt_bearer' }, 'grant'],
    [{ audience: 'a', url: 'http://login.example.com' }, 'url'],
    [{ audience: 'a', host: 'https://api.example.com' }, 'host'],
  ] as const)
    assert.deepEqual(apisSchema.safeParse({ a: { ...common, ...fields } }).error?.issues[0]?.path, [
      'a',
      key,
    ]);
});

test('inject refuses the log level debug beside an API, and trace always', () => {
  const at = (level: string) => () =>
    injected(
      podOf('billing=9001'),
      'strict',
      { annotations: { 'sigil/proxy-log-level': level } },
      { apis },
    );
  assert.match(JSON.stringify(at('info')()), /"--log-level","info"/);
  assert.throws(
    at('debug'),
    /proxy-log-level of the namespace must not be "debug" beside sigil\/apis/,
  );
  assert.throws(at('trace'), /proxy-log-level of the namespace must be "error", /);
});
