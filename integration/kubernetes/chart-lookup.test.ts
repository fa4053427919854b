// Tests what the chart decides from the objects that Helm finds in the cluster. A stub answers for the API server.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { createServer } from 'node:http';
import { test, type TestContext } from 'node:test';
import { promisify } from 'node:util';
import { chartFolder, helmPath, render } from '../../scripts/chart/render.ts';
import { close, listen } from '../../testkit/kubernetes/kube-http.ts';
import { loadServerConfig } from '../../testkit/load-config.ts';
import { temporaryFolder } from '../../testkit/temporary-folder.ts';
import { configsOf } from './helm/rendered.ts';

/** The discovery documents of an API server that serves the chart's kinds. */
function discovery(): [string, object][] {
  const objects = [
    { apiVersion: 'v1', kind: 'Namespace' },
    { apiVersion: 'v1', kind: 'PersistentVolumeClaim' },
    { apiVersion: 'batch/v1', kind: 'Job' },
    ...render({}).map(({ kind, document }) => ({
      kind,
      apiVersion: String(document.get('apiVersion')),
    })),
  ];
  const byVersion = Map.groupBy(objects, ({ apiVersion }) => apiVersion);
  const groups = [...byVersion.keys()].flatMap((groupVersion) => {
    const [name, version] = groupVersion.split('/');
    return version === undefined ? [] : { name, versions: [{ groupVersion, version }] };
  });
  const lists = [...byVersion].map(([groupVersion, group]): [string, object] => {
    const resources = [...new Set(group.map(({ kind }) => kind))].map((kind) => ({
      kind,
      name: `${kind.toLowerCase()}s`,
      namespaced: kind !== 'Namespace',
    }));
    return [
      `/${groupVersion === 'v1' ? 'api' : 'apis'}/${groupVersion}`,
      { groupVersion, resources },
    ];
  });
  return [['/api', { versions: ['v1'] }], ['/apis', { groups }], ...lists];
}

const served = discovery();

/** Returns true if the chart ends the support of 0.2 in a cluster with these ConfigMaps. */
async function endsSupport(t: TestContext, configMaps: Record<string, object>, ...flags: string[]) {
  const objects = Object.entries(configMaps).map(
    ([name, data]) => [`ConfigMap/${name}`, { data }] as const,
  );
  return (await renderBeside(t, Object.fromEntries(objects), ...flags)).includes(
    'legacy_sidecars = false',
  );
}

/** Renders the chart for a cluster with these objects, by `KIND/NAME`. */
async function renderBeside(t: TestContext, objects: Record<string, object>, ...flags: string[]) {
  const answers = new Map<string, object>([
    ['/version', { major: '1', minor: '37', gitVersion: 'v1.37.0' }],
    ...served,
    ['/api/v1/namespaces/kube-system', { apiVersion: 'v1', kind: 'Namespace' }],
  ]);
  for (const [key, content] of Object.entries(objects)) {
    const [kind = '', name] = key.split('/');
    const group = { StatefulSet: 'apps', Deployment: 'apps', Job: 'batch' }[kind];
    const [prefix, apiVersion] = group ? ['apis', `${group}/v1`] : ['api', 'v1'];
    answers.set(`/${prefix}/${apiVersion}/namespaces/sigil/${kind.toLowerCase()}s/${name}`, {
      apiVersion,
      kind,
      ...content,
    });
  }
  const api = createServer(({ url = '' }, response) => {
    const answer = answers.get(url.replace(/\?.*/, ''));
    response.writeHead(answer ? 200 : 404, { 'content-type': 'application/json' });
    response.end(JSON.stringify(answer ?? {}));
  });
  const server = `http://127.0.0.1:${await listen(api)}`;
  t.after(() => close(api));
  const { stdout } = await promisify(execFile)(
    helmPath(),
    [
      ...[
        'template',
        'sigil',
        chartFolder,
        '-n',
        'sigil',
        '--dry-run=server',
        '--disable-openapi-validation',
        '--take-ownership',
      ],
      ...['--kubeconfig', '/dev/null', '--kube-apiserver', server, ...flags],
    ],
    { env: { ...process.env, KUBECACHEDIR: temporaryFolder() } },
  );
  return stdout;
}

const identity = { 'sigil-identity': { TRUST_DOMAIN: 'example.org', CLUSTER_NAME: 'main' } };

test('a new installation ignores sidecars of 0.2, unless it finds an earlier one or pins the webhook', async (t) => {
  assert.equal(await endsSupport(t, {}), true);
  assert.equal(await endsSupport(t, identity), false);
  assert.equal(await endsSupport(t, {}, '--set-string', 'mesh.webhook.imageTag=0.1.0'), false);
});

test('a reinstallation keeps ignoring sidecars of 0.2', async (t) => {
  assert.match(await renderBeside(t, {}), /sigil\/legacy-sidecars: ignore/);
  const metadata = { annotations: { 'sigil/legacy-sidecars': 'ignore' } };
  const kept = { 'ConfigMap/sigil-identity': { metadata, data: identity['sigil-identity'] } };
  assert.match(await renderBeside(t, kept), /legacy_sidecars = false/);
});

test('an upgrade keeps what the installed server does about sidecars of 0.2, unless a value chooses', async (t) => {
  const upgrade = (config: string, ...flags: string[]) =>
    endsSupport(
      t,
      { ...identity, 'sigil-server': { 'server.conf': config } },
      '--is-upgrade',
      ...flags,
    );
  assert.equal(await upgrade('mesh {}'), false);
  assert.equal(await upgrade('legacy_sidecars = false'), true);
  assert.equal(
    await upgrade('legacy_sidecars = false', '--set', 'mesh.legacySidecars=support'),
    false,
  );
});

test('without access to the cluster, the chart ignores sidecars of 0.2 only if told to', () => {
  const supports = (mesh: object) =>
    loadServerConfig(configsOf(render({ mesh }))('server')).registration[0]?.mesh
      ?.supportsLegacySidecars;
  assert.deepEqual([{}, { legacySidecars: 'ignore' }].map(supports), [true, false]);
});

const configured = (text: string, type = 'sqlite3') => ({
  'ConfigMap/sigil-server': { data: { 'server.conf': text } },
  'ConfigMap/sigil-settings': { data: { DATABASE_TYPE: type } },
});
const claim = { 'PersistentVolumeClaim/data-sigil-server-0': {} };
const filled = { 'Secret/sigil-state': { data: { state: 'AA==' } } };
const installations = {
  'a volume': { ...configured('server {'), ...claim },
  'a volume and an empty Secret': { ...configured('state_secret {'), ...claim },
  'a volume and an unused Secret': { ...configured('server {'), ...claim, ...filled },
  'a volume and the Secret': { ...configured('state_secret {'), ...claim, ...filled },
  'the Secret and an unused volume': {
    ...configured('state_secret {'),
    ...claim,
    ...filled,
    'Deployment/sigil-server': {},
  },
  PostgreSQL: { ...configured('server {', 'postgres'), ...claim },
  'no storage': {
    ...configured('server {'),
    'StatefulSet/sigil-server': { spec: { podManagementPolicy: 'OrderedReady' } },
  },
  'an uninstalled volume': claim,
  'an uninstalled Secret': filled,
};
const targets = {
  volume: 'server.persistence.enabled=true',
  both: 'server.persistence.secret=true',
  secret: 'server.persistence.secret=true,server.persistence.enabled=false',
  postgres: 'postgres.secret=database',
  none: 'server.persistence.enabled=false',
};

for (const [name, allowed] of [
  ['a volume', 'volume both none'],
  ['a volume and an empty Secret', 'volume both'],
  ['a volume and an unused Secret', 'volume none'],
  ['a volume and the Secret', 'volume both secret'],
  ['the Secret and an unused volume', 'both secret'],
  ['PostgreSQL', 'postgres none'],
  ['no storage', 'none'],
  ['an uninstalled volume', 'volume both postgres none'],
  ['an uninstalled Secret', 'both secret'],
] as const) {
  test(`without consent, the chart moves from ${name} only to: ${allowed}`, async (t) => {
    const accepted: string[] = [];
    const change = (values: string) => renderBeside(t, installations[name], '--set', values);
    for (const [target, values] of Object.entries(targets)) {
      await change(values).then(
        () => accepted.push(target),
        (error: unknown) => assert.match(String(error), /docs\/storage.md.*acceptLoss=true/),
      );
    }
    assert.equal(accepted.join(' '), allowed);
    const consented = await change(`${targets.secret},server.persistence.acceptLoss=true`);
    assert.match(consented, /replace_published_root = true/);
  });
}

test('one value returns to a Secret from an earlier time, and does not consent to a new root', async (t) => {
  const change = (values: string) =>
    renderBeside(t, installations['a volume and an unused Secret'], '--set', values);
  await assert.rejects(change(targets.secret), /may hold the only copy.*resumeFromSecret=true/);
  const resumed = await change(`${targets.secret},server.persistence.resumeFromSecret=true`);
  assert.doesNotMatch(resumed, /replace_published_root/);
});

test('the chart declares a state Secret only in an upgrade of a release that has created it', async (t) => {
  const primary = { 'Secret/sigil-state-primary': filled['Secret/sigil-state'] };
  const declares = async (annotations: object, ...flags: string[]) => {
    const mirror = { 'Secret/sigil-state': { metadata: { annotations } } };
    const text = await renderBeside(
      t,
      { ...primary, ...mirror },
      '--set',
      targets.secret,
      ...flags,
    );
    return /kind: Secret\nmetadata:\n {2}name: sigil-state/.test(text);
  };
  const ofRelease = { 'meta.helm.sh/release-name': 'sigil' };
  assert.equal(await declares(ofRelease, '--is-upgrade'), true);
  assert.equal(await declares(ofRelease), false);
  assert.equal(await declares({}, '--is-upgrade'), false);
});

test('a move of the storage leaves the existing Job of hardened unchanged', async (t) => {
  const args = ['exec', 'sigil-server-0'];
  const job = { 'Job/sigil-profile': { spec: { template: { spec: { containers: [{ args }] } } } } };
  const flags = ['--set', `${targets.secret},hardened.enabled=true`];
  const podOf = (text: string) => /--container=sigil-server\n +- (\S+)\n/.exec(text)?.[1];
  assert.equal(podOf(await renderBeside(t, {}, ...flags)), 'deployment/sigil-server');
  assert.equal(podOf(await renderBeside(t, job, ...flags)), 'sigil-server-0');
});
