import assert from 'node:assert/strict';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../testkit/temporary-folder.ts';
import { chooseProject } from './choose-project.ts';

const root = temporaryFolder();
for (const [name, text] of Object.entries({
  shop: 'services: {}\n',
  'shop-plain': '# x-sigil-mesh: {}\nservices: {}\n',
  stopped: 'services: {}\nx-sigil-mesh: { policies: rules }\n',
  twice: 'services: {}\n',
})) {
  mkdirSync(join(root, name, 'src'), { recursive: true });
  writeFileSync(join(root, name, 'compose.yaml'), text);
}
const running = Object.entries({ shop: 'shop', blue: 'twice', green: 'twice' }).map(
  ([project, folder]) => ({ project, folder: join(root, folder) }),
);
const asks = /shop.* choose with --project or --context/;

for (const [folder, choice, env, expected] of [
  ['shop/src', {}, {}, /^shop$/],
  ['shop-plain', {}, {}, /^the cluster$/],
  ['shop-plain', { isChange: true }, {}, asks],
  ['stopped', {}, {}, /is not running/],
  ['.', {}, {}, asks],
  ['.', { project: 'shop' }, { COMPOSE_PROJECT_NAME: 'blue' }, /^shop$/],
  ['.', { isChange: true }, { COMPOSE_PROJECT_NAME: 'shop' }, /^shop$/],
  ['.', { isChange: true }, { COMPOSE_FILE: 'shop/compose.yaml' }, /^shop$/],
  ['shop', {}, { COMPOSE_FILE: '../stopped/compose.yaml' }, /stopped is not running/],
  ['shop', { project: 'other' }, {}, /other is not running/],
  ['twice', {}, {}, /blue, green run from this folder/],
  ['twice', {}, { COMPOSE_PROJECT_NAME: 'green' }, /^green$/],
] as const)
  test(`chooseProject in ${folder} with ${JSON.stringify({ ...choice, ...env })} gives ${expected}`, async (t) => {
    t.mock.method(process, 'cwd', () => join(root, folder));
    const outcome = chooseProject({ project: '', ...choice }, env, async () => running);
    assert.match(await outcome.then((one) => one?.project ?? 'the cluster', String), expected);
  });

test("chooseProject reports Docker's failure only where a project is expected", async (t) => {
  t.mock.method(process, 'cwd', () => root);
  const list = () => Promise.reject(new Error('no Docker'));
  assert.equal(await chooseProject({ project: '' }, {}, list), undefined);
  await assert.rejects(chooseProject({ project: 'shop' }, {}, list), /no Docker/);
});

test('chooseProject takes a stopped project only by its name or folder, and prefers a running one', async (t) => {
  let folder = 'shop';
  t.mock.method(process, 'cwd', () => join(root, folder));
  symlinkSync(join(root, 'shop'), join(root, 'link'));
  const stopped = { project: 'old', folder: join(root, 'link'), isStopped: true };
  const choose = async (project: string, others: typeof running = []) =>
    (await chooseProject({ project, isChange: true }, {}, async () => [stopped, ...others]))
      ?.project;
  assert.equal(await choose(''), 'old');
  assert.equal(await choose('', running), 'shop');
  folder = '.';
  assert.equal(await choose(''), undefined);
  assert.equal(await choose('old'), 'old');
});
