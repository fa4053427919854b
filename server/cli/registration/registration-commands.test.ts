import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withCliFixture, type CliFixture } from '../../../testkit/cli-fixture.ts';
import {
  ruleOf,
  settingsOf,
  shopWorld,
  type runRegistrar,
} from '../../../testkit/server/registrar.ts';
import { entryOf } from '../../../testkit/database/registration.ts';
import { registrarApi } from '../../api/registrar/registrar-api.ts';
import { clientCommands } from '../client-commands.ts';

function withCommands(
  { registrar, index }: Awaited<ReturnType<typeof runRegistrar>>,
  use: (cli: CliFixture) => Promise<void>,
  blocked = new Map<string, unknown>(),
) {
  return withCliFixture(
    clientCommands,
    registrarApi({
      registrars: [registrar],
      entries: index,
      blocks: { all: blocked },
      agents: { selectorsOf: () => [] },
    }),
    use,
  );
}

const oldEntry = (id: string, path: string) =>
  entryOf(id, {
    spiffeId: `spiffe://example.test/${path}`,
    parentId: 'spiffe://example.test/spire/agent/k8s_psat/prod/uid-n1',
    selectors: [{ type: 'k8s', value: 'pod-uid:uid-web-0' }],
  });

test('registration plan shows what would be created while dry_run writes nothing', async (t) => {
  const { start, settle, stored } = shopWorld(t);
  await withCommands(await start({ settings: settingsOf({ dry_run: true }) }), async ({ run }) => {
    await settle();
    const { out } = await run('registration plan $SOCKET');
    assert.match(out, /^create +\S+\/sa\/web for ServiceAccount\/shop\/web: it does not exist\n/);
    assert.match(out, /Cluster prod: create 3\n$/);
    assert.deepEqual(await stored(), []);
    assert.match(
      (await run('registration plan $SOCKET -cluster x')).err,
      /cluster must be one of: prod/,
    );
  });
});

test('registration adopt takes over the entries of another controller only with the current plan’s confirmation', async (t) => {
  const { store, put, start, settle, stored } = shopWorld(t);
  await store.entries.create([oldEntry('prod.1', 'web'), oldEntry('by-hand', 'mine')], 0);
  put(ruleOf('all', 'web'));
  const states = async () => {
    await settle();
    return (await stored()).map(
      ({ id, revisionNumber, origin }) => `${id} ${revisionNumber} ${origin?.source ?? '-'}`,
    );
  };
  await withCommands(
    await start({ settings: settingsOf({ service_accounts: false }) }),
    async ({ run }) => {
      const adopt = (plan: string) => run(`${/registration adopt.*/.exec(plan)![0]} $SOCKET`);
      const early = await run('registration plan $SOCKET');
      await store.entries.create([oldEntry('prod.2', 'left-over')], 0);
      assert.match((await adopt(early.out)).err, /not that of the current plan/);
      assert.deepEqual(await states(), ['prod.1 0 -', 'by-hand 0 -', 'prod.2 0 -']);
      const { out } = await run('registration plan $SOCKET');
      assert.match(out, /entry prod\.2.*it will be DELETED/);
      assert.equal((await adopt(out)).out, 'Adopted: 2\n');
      assert.deepEqual(await states(), ['prod.1 0 ClusterSPIFFEID/all', 'by-hand 0 -']);
    },
  );
});

test('entry explain -pod reports what each source registers, or why it registers nothing', async (t) => {
  const { put, start } = shopWorld(t);
  put(
    ruleOf('a', 'a'),
    ruleOf('b', 'a'),
    ruleOf('c', 'c', { podSelector: { matchLabels: { app: 'c' } } }),
    ruleOf('d', 'd', { fallback: true }),
    ruleOf('e', '{{ nope }}'),
  );
  await withCommands(await start(), async ({ run }) => {
    assert.deepEqual(
      (await run('entry explain $SOCKET -pod shop/web-0')).out.trim().split('\n  '),
      [
        'Pod shop/web-0',
        'ServiceAccount/shop/web: Registered: spiffe://example.test/ns/shop/sa/web',
        'ClusterSPIFFEID/a: Registered: spiffe://example.test/a',
        'ClusterSPIFFEID/b: Masked: ClusterSPIFFEID/a asks for the same entry and is older',
        'ClusterSPIFFEID/c: NotSelected: spec.podSelector does not match',
        'ClusterSPIFFEID/d: NotSelected: it is a fallback and another resource serves the pod',
        'ClusterSPIFFEID/e: InvalidSpec: spec.spiffeIDTemplate: template uses "nope", which is not known',
      ],
    );
    assert.match((await run('entry explain $SOCKET -pod web')).err, /pod must be NAMESPACE\/NAME/);
  });
});

test('entry explain -pod names a resource of another class, and the setting that accepts it', async (t) => {
  const { put, start, settle } = shopWorld(t);
  put(ruleOf('classless', 'a'), ruleOf('copied', 'b', { className: 'spire' }));
  const settings = settingsOf({ class_name: 'sigil' });
  await withCommands(await start({ settings }), async ({ run }) => {
    const explain = async () =>
      (await run('entry explain $SOCKET -pod shop/web-0')).out.trim().split('\n  ').slice(2);
    assert.deepEqual(await explain(), [
      'ClusterSPIFFEID/classless: NotSelected: spec.className is empty: set watch_classless = true to accept it',
      'ClusterSPIFFEID/copied: NotSelected: spec.className is "spire", not "sigil": change it, or set class_name = "spire" to accept it',
    ]);
    put(ruleOf('copied', 'b', { className: 'sigil' }));
    await settle();
    assert.doesNotMatch((await explain()).join(), /copied: NotSelected/);
  });
});

test('entry explain -pod names the block of a pod outside the mesh', async (t) => {
  const { start, settle } = shopWorld(t);
  const explain = async ({ run }: CliFixture) => {
    await settle();
    assert.match((await run('entry explain $SOCKET -pod shop/web-0')).out, /Blocked.*sa\/web/);
  };
  await withCommands(
    await start(),
    explain,
    new Map([['spiffe://example.test/ns/shop/sa/web', {}]]),
  );
});
