// Single cases beside the seeded sequences, on the same installation without nodes.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, afterEach, before, suite, test } from 'node:test';
import { eventually, when } from '../harness/poll.ts';
import { runCli, runCliOrFail } from '../harness/programs.ts';
import { reasonToSkip } from '../kubernetes/cluster/cluster.ts';
import { Installation } from './installation.ts';

const skip = reasonToSkip({ like: 'kubeadm' });
const secret = '-f manifests/chart/values/secret.yaml';

suite('recovery of the state on a real API server', { skip }, () => {
  let sigil: Installation;
  before(async () => {
    sigil = await Installation.start();
  });
  afterEach(() => sigil.clear());
  after(() => sigil.stop());

  const upgrade = (flags: string, helm = 'helm', chart = 'manifests/chart') =>
    sigil.sh(`${helm} upgrade --install sigil ${chart} -n sigil ${flags}`);
  /** Waits for the rollout, checks the state, and adds to it. */
  const checkAndAdd = async () => {
    const pod = await sigil.untilRolledOut();
    await sigil.assertNothingLost();
    await sigil.addEntryAndBlock();
    return pod;
  };
  const refusalOf = (commands: string) =>
    sigil.sh(commands).then(
      () => undefined,
      (error: unknown) => (error as { stderr: string }).stderr,
    );

  test('Helm 3 reports an upgrade to a missing image as failed, and the old server serves throughout', async () => {
    await upgrade(secret, 'helm3');
    const { process: server } = await checkAndAdd();
    await assert.rejects(
      upgrade(`${secret} --set server.image.tag=missing --wait --timeout 15s`, 'helm3'),
      /UPGRADE FAILED/,
    );
    await sigil.sh('helm3 rollback sigil -n sigil --wait');
    assert.equal((await checkAndAdd()).process, server);
  });

  test('one value returns to the Secret after a rollback to a deleted volume', async () => {
    await upgrade('--server-side=false');
    await checkAndAdd();
    for (const flags of ['--set server.persistence.secret=true', secret]) {
      await upgrade(flags);
      await checkAndAdd();
    }
    await sigil.sh('kubectl -n sigil delete pvc data-sigil-server-0');
    await sigil.sh('helm rollback sigil 1 -n sigil');
    await sigil.untilLogged(/Refusing to create a new root/);
    await assert.rejects(upgrade(secret), /may hold the only copy.*resumeFromSecret=true/);
    await upgrade(`${secret} --set server.persistence.resumeFromSecret=true`);
    await checkAndAdd();
  });

  test('an upgrade returns to the root after a forced rollback to 0.5, and the other copy becomes a backup', async () => {
    await upgrade(secret, 'helm3', sigil.releasedChart);
    await checkAndAdd();
    await upgrade(secret, 'helm3');
    const { process: server } = await checkAndAdd();
    // A server that is left would fill the emptied Secret again.
    server?.kill('SIGSTOP');
    await sigil.sh('helm3 rollback sigil 1 -n sigil --force');
    await sigil.untilLogged(/"version":"0\.5\.0"[^]*Starting Server APIs/);
    server?.kill('SIGKILL');
    sigil.kubelet.log = '';
    await eventually('0.5 has made a root', async () =>
      when(JSON.stringify(await sigil.find('secrets/sigil-state')).includes('"state":')),
    );
    await sigil.untilRolledOut();
    await upgrade(secret, 'helm3');
    const pod = await checkAndAdd();
    assert.match(
      sigil.kubelet.log,
      /"level":"error".*now in the Secret sigil\/sigil-state-diverged-1/,
    );
    const to = join(pod.folder, 'backup');
    const backUp = await pod.commandOf('backup', '-secret', 'sigil-state-diverged-1', '-to', to);
    assert.match(await runCliOrFail(backUp), /^Backed up/);
  });

  test('restore goes back past a newer Secret, names the later block, and keeps it on request', async () => {
    await upgrade(secret);
    const backup = join(sigil.cluster.folder, 'backup');
    await runCliOrFail(await (await checkAndAdd()).commandOf('backup', '-to', backup));
    const server = await sigil.untilRolledOut();
    const block = await server.commandOf('mesh', 'block', '-spiffeID', 'spiffe://example.org/late');
    const onSocket = (words: string[], folder: string) => [
      ...words.slice(0, words.indexOf('-config')),
      ...['-socketPath', join(folder, 'api.sock')],
    ];
    await runCliOrFail(onSocket(block, server.folder));
    const newer = JSON.stringify({
      data: (await sigil.find('secrets/sigil-state-primary'))?.['data'],
    });

    for (const [flags, warning, isBlocked] of [
      [['-keepBlocks'], /It keeps the block of spiffe:\/\/example.org\/late/, true],
      [[], /Warning: it lifts the block of spiffe:\/\/example.org\/late/, false],
    ] as const) {
      await upgrade(`${secret} --set server.maintenance=true`);
      const maintenance = await sigil.untilRolledOut();
      const restore = await maintenance.commandOf('restore', '-from', backup, '-force', ...flags);
      const { code, stderr } = await runCli(restore);
      assert.deepEqual([code, warning.test(stderr)], [0, true], stderr);
      // The state from before the restore is now the older one, although it has more changes.
      await sigil.sh(
        `kubectl -n sigil patch secret sigil-state-primary --type=merge -p '${newer}'`,
      );
      await upgrade(secret);
      const { folder } = await sigil.untilRolledOut();
      const { stdout } = await runCli(onSocket(block, folder));
      assert.equal(/has been blocked since/.test(stdout), isBlocked, stdout);
    }
  });

  test('the server can create no Secret of another name, and none that would hold a token', async () => {
    await upgrade(`${secret} --set server.image.tag=missing`);
    const create = (name: string, type: string) => {
      const metadata = {
        name,
        annotations: { 'kubernetes.io/service-account.name': 'sigil-agent' },
      };
      const object = JSON.stringify({ apiVersion: 'v1', kind: 'Secret', type, metadata });
      return refusalOf(`echo '${object}' | kubectl -n sigil apply --server-side --dry-run=server \
        --as=system:serviceaccount:sigil:sigil-server --validate=false -f -`);
    };
    const refusal = await eventually('the policy is in force', () =>
      create('sigil-state-diverged-5', 'kubernetes.io/service-account-token'),
    );
    assert.match(refusal, /creates only Secrets of the type Opaque/);
    assert.match((await create('sigil-pepper', 'Opaque')) ?? '', /forbidden/);
    assert.equal(await create('sigil-state-diverged-5', 'Opaque'), undefined);
  });

  test("hardened admits the pods of the server's Deployment, and those of no other ReplicaSet", async () => {
    const flags = `${secret} -f manifests/chart/values/hardened.yaml --set server.image.tag=missing`;
    await upgrade(flags);
    const copy = `kubectl -n sigil get replicasets -l app.kubernetes.io/name=sigil-server -o json |
      jq '.items[0] | .metadata = { name: "sigil-server-rogue" }' | kubectl -n sigil create --dry-run=server -f -`;
    await eventually('the policy of ReplicaSets is in force', async () =>
      when(/belong to the Deployment sigil-server/.test((await refusalOf(copy)) ?? '')),
    );
    const bare = `kubectl -n sigil run rogue --image=none --dry-run=server --overrides='{"spec": {"serviceAccountName": "sigil-server"}}'`;
    assert.match(
      await eventually('the policy of pods is in force', () => refusalOf(bare)),
      /only the ReplicaSet controller creates pods/,
    );
    // A new revision needs a new ReplicaSet and a new pod, under both policies.
    const before = new Set(sigil.kubelet.servers.keys());
    await upgrade(`${flags} --set server.podAnnotations.again=yes`);
    await eventually('the new pod is admitted', () =>
      when(sigil.kubelet.servers.keys().some((uid) => !before.has(uid))),
    );
  });
});
