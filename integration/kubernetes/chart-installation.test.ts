// Follows docs/helm.md and docs/migrating-from-spire-charts.md with the real Helm, on a
// kubeadm-like cluster with two nodes. Files start in alphabetical order, and this one takes longest, so its name sorts early.
// The tests up to the uninstall share one installation, and each later one makes its own, so any of them can run alone.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdtempSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { helmPath } from '../../scripts/chart/render.ts';
import { readPage } from '../harness/page.ts';
import { eventually, when } from '../harness/poll.ts';
import { previous, whyNoPrevious } from '../spire/previous-release.ts';
import { reasonToSkip, spireVersion } from './cluster/cluster.ts';
import { Deployment } from './deployment.ts';
import {
  previousChartCommit,
  writePreviousChart,
  writePreviousInstallation,
} from './helm/previous-installation.ts';
import { underExampleTraffic } from './traffic.ts';

const page = readPage('docs/helm.md');
const [backUpOnce = '', restore = '', resume = ''] = page.commandsOf('Back up and restore');
const backUp = `rm -f "$BACKUP"\n${backUpOnce}`;
const idOf = (account: string) => `spiffe://example.org/ns/sigil-example/sa/${account}`;
const verifiedPeers = { server: idOf('orders'), caller: idOf('web') };
const skip = reasonToSkip({ like: 'kubeadm', spire: true });

suite('the chart on a kubeadm-like cluster', { skip, timeout: 2_400_000 }, () => {
  let sigil: Deployment;
  let notes = '';
  before(async () => {
    sigil = await Deployment.startLikeKubeadm([]);
    notes = await follow(page.commandsOf('Install')[1] ?? '');
    await follow('kubectl apply -k manifests/example');
  });
  after(() => sigil.stop());

  const follow = (commands: string) =>
    sigil.follow(
      `PATH='${dirname(helmPath())}':$PATH BACKUP='${sigil.cluster.folder}/backup.tar'\n${commands}`,
    );
  const list = async (command: string): Promise<string[]> =>
    (await follow(command)).match(/\S+/g) ?? [];
  /** Returns the block of commands in the release notes that contains this text. */
  const noted = (text: string) =>
    notes.match(/(^ {2}\S.*\n)+/gm)?.find((block) => block.includes(text)) ?? assert.fail(notes);
  const podsOf = (namespace: string, selector: string) =>
    list(`kubectl -n ${namespace} get pods -l '${selector}' -o jsonpath={.items[*].metadata.uid}`);

  /** Returns the error counters and logs of both Envoys. A 503 does not say which one failed, or why. */
  const errorCounters = () =>
    follow(`for app in web orders; do
      kubectl -n sigil-example exec deployment/$app -c app -- node -e \
        'fetch("http://127.0.0.1:9901/stats?usedonly&filter=fail|error|timeout|reset").then((one) => one.text()).then(console.log)'
      kubectl -n sigil-example logs deployment/$app -c envoy --tail=20
    done`);

  /** Runs `work` under traffic, and asserts that no request fails and no application pod is replaced. */
  async function underTraffic(work: () => Promise<void>): Promise<void> {
    assert.deepEqual(await sigil.ask(), verifiedPeers);
    const applications = await podsOf('sigil-example', 'app');
    try {
      await underExampleTraffic(sigil, work);
    } catch (error) {
      console.log(await errorCounters().catch(String));
      throw error;
    }
    assert.deepEqual(await podsOf('sigil-example', 'app'), applications);
  }

  /** Runs a command and asserts that it replaces the server and both agents. */
  async function replaceAll(command: string): Promise<void> {
    const ours = () => podsOf('sigil', 'app.kubernetes.io/name in (sigil-server,sigil-agent)');
    const old = await ours();
    await follow(command);
    assert.equal((await ours()).filter((uid) => !old.includes(uid)).length, 3);
    for (const app of ['web', 'orders']) await sigil.untilServed(app);
    assert.deepEqual(await sigil.ask(), verifiedPeers);
  }

  test('installs with default values and serves hand-written sidecars', async () => {
    assert.deepEqual(await sigil.ask(), verifiedPeers);
  });

  test('helm test fails with the missing permission and leaves no role binding behind', async () => {
    const role = await follow('kubectl get clusterrole sigil-server -o jsonpath={.rules}');
    const grant = (rules: string) =>
      follow(`kubectl patch clusterrole sigil-server -p '{"rules":${rules}}'`);
    await grant('[]');
    try {
      await assert.rejects(follow(noted('helm test')), { stdout: /missing +create tokenreviews/ });
    } finally {
      await grant(role);
    }
    assert.doesNotMatch(await follow('kubectl -n sigil get rolebindings'), /sigil-test/);
  });

  test('helm test runs the checks of server and agent', async () => {
    const output = await follow(noted('helm test'));
    assert.match(output, /ok +create tokenreviews/);
    assert.match(output, /ok +.*the pods of the kubelet/);
    assert.match(output, /ok +an answer of the webhook/);
  });

  test('restoring a backup recovers the CA and entries of a server that no longer starts, and no request fails', async () => {
    const bundle = await sigil.server('bundle', 'show');
    await sigil.registerNodes();
    await follow(backUp);
    assert.equal(await follow('stat -c %a "$BACKUP"'), '600\n');
    await underTraffic(async () => {
      await follow(`kubectl -n sigil exec sigil-server-0 -- sh -ec 'cd /var/lib/sigil; rm datastore.sqlite3*; echo lost | tee datastore.sqlite3 >keys.json'
        kubectl -n sigil delete pod sigil-server-0 --wait=false`);
      await eventually('the server fails', async () => {
        const restarts = '.status.containerStatuses[0].restartCount';
        return when(
          Number(await sigil.podOf('sigil', 'app.kubernetes.io/name=sigil-server', restarts)) > 0,
        );
      });
      await replaceAll(restore + resume);
    });
    assert.equal(await sigil.server('bundle', 'show'), bundle);
    assert.match(await sigil.server('entry', 'show'), /example.org\/cluster\/main/);
  });

  test("a rollback keeps the data that server and webhook wrote into the chart's objects", async () => {
    const written = () =>
      list(`kubectl -n sigil get configmap/sigil-bundle secret/sigil-webhook mutatingwebhookconfiguration/sigil-webhook \
      -o jsonpath='{.items[*].data} {..caBundle}'`);
    const kept = await written();
    assert.match(kept.join(' '), /BEGIN CERTIFICATE/);
    await follow('helm rollback sigil 1 -n sigil --wait');
    assert.deepEqual(await written(), kept);
  });

  test('an uninstall leaves only the objects that the page lists', async () => {
    const [find = '', uninstall = ''] = page.commandsOf('Uninstall');
    assert.match(await follow(find), /^sigil-example\/web-/m);
    await follow('kubectl -n sigil-example delete deployments --all --cascade=foreground');
    assert.equal(await follow(find), '');
    const chain = () => follow('cat /etc/cni/net.d/*');
    assert.match(await chain(), /sigil-cni/);
    await follow(uninstall);
    // The plugin removes itself three seconds after its pod starts to terminate.
    await eventually('the plugin has left the chain', async () =>
      when(!(await chain()).includes('sigil-cni')),
    );
    const named = page
      .tableOf('Uninstall')
      .flatMap(([, names = '']) => names.match(/`.+?`/g) ?? []);
    const namesOf = (scope: string) =>
      list(`kubectl -n sigil get -o jsonpath={.items[*].metadata.name} \
        $(kubectl api-resources --verbs=delete ${scope} -o name | grep -Ev '^(events|namespaces|persistentvolumes$)' | paste -sd,)`);
    await eventually('the rest is gone', async () => {
      const inside = await namesOf('--namespaced');
      const outside = await namesOf('--namespaced=false');
      const left = [
        ...inside.filter((name) => !['default', 'kube-root-ca.crt'].includes(name)),
        // Kubernetes makes an APIService for the CRDs.
        ...outside.filter((name) => /sigil|spiffe/.test(name) && !name.startsWith('v1alpha1.')),
      ];
      assert.deepEqual(left.map((name) => `\`${name}\``).sort(), named.sort());
      return true;
    });
  });

  /** Removes the release, its data and the applications. Helm's own --wait can give up early, while a workload still terminates. */
  async function removeAll(): Promise<void> {
    await follow(`kubectl -n sigil-example delete deployments --all --cascade=foreground
      helm uninstall sigil -n sigil --ignore-not-found --cascade foreground`);
    const left = 'kubectl get all,csidrivers -A -l app.kubernetes.io/managed-by=Helm -o name';
    await eventually("the release's workloads are gone", async () =>
      when((await list(left)).length === 0),
    );
    await follow(
      'kubectl -n sigil delete --ignore-not-found pvc/data-sigil-server-0 configmap/sigil-identity',
    );
  }

  test(
    'an upgrade from the previous release, and the rollback over its database schema, keep the CA and lose no request',
    { skip: whyNoPrevious(previousChartCommit) ?? false },
    async () => {
      await removeAll();
      const chart = writePreviousChart(join(sigil.cluster.folder, 'previous-chart'));
      await follow(`helm install sigil ${chart} -n sigil --wait --timeout 10m
        bash manifests/example/register.sh
        ${backUp}`);
      await sigil.apply('helm');
      const bundle = await sigil.server('bundle', 'show');
      await underTraffic(async () => {
        await replaceAll(
          'helm upgrade sigil manifests/chart -n sigil --set metrics.enabled=true,mesh.webhook.replicas=1 --wait',
        );
        for (const program of ['server', 'agent']) {
          const label = `app.kubernetes.io/name=sigil-${program}`;
          const address = await sigil.podOf('sigil', label, '.status.podIP');
          const metrics = await sigil.onNode('curl', '-sSf', `http://${address}:9988/metrics`);
          assert.ok(metrics.includes(`spire_${program}_`));
        }
        // The previous release has no registration.
        await sigil.server('registration', 'plan');
        await replaceAll(
          `REVISION=1\n${restore.replace(' -keepBlocks', '')}${page.commandsOf('Upgrade and roll back').join('')}`,
        );
      });
      assert.equal(await sigil.server('bundle', 'show'), bundle);
      // The current server would have migrated the schema.
      const manifest: unknown = JSON.parse(
        await follow(`${backUp}tar -xOf "$BACKUP" backup/manifest.json`),
      );
      assert.partialDeepStrictEqual(manifest, { schema_version: previous.schemaVersion });
    },
  );

  /** Removes everything, then installs only the standalone CSI driver. */
  async function resetCluster(): Promise<void> {
    await removeAll();
    await follow('kubectl apply -k manifests/csi-driver');
  }

  test(
    'takes over a kustomize installation of the previous release and loses no request',
    { skip: whyNoPrevious() ?? false },
    async () => {
      await resetCluster();
      const folder = join(sigil.cluster.folder, 'previous');
      writePreviousInstallation(folder);
      await follow(
        `kubectl -n sigil apply -f manifests/base/quota.yaml; kubectl apply -k '${folder}'`,
      );
      await sigil.rolledOut('sigil', 'statefulset/sigil-server');
      await follow('bash manifests/example/register.sh');
      await sigil.apply('helm');
      const bundle = await sigil.server('bundle', 'show');
      await underTraffic(() =>
        replaceAll(`OVERLAY='${folder}'\n${page.commandsOf('From kustomize').join('')}`),
      );
      assert.equal(await sigil.server('bundle', 'show'), bundle);
    },
  );

  /** Deploys SPIRE, the entries that SPIRE's controller would create, and the example. */
  async function startSpire(): Promise<void> {
    const setup = join(import.meta.dirname, '../../scripts/setup-spire.sh');
    const folder = execFileSync('bash', [setup, spireVersion], { encoding: 'utf8' }).trim();
    const objects = readFileSync(join(import.meta.dirname, 'helm/spire.yaml'), 'utf8');
    const data = mkdtempSync(join(sigil.cluster.folder, 'spire-data-'));
    chmodSync(data, 0o777);
    await follow(`kubectl delete namespace spire --ignore-not-found
      kubectl label nodes --all sigil/agent-`);
    await sigil.cluster.apply(
      objects.replaceAll('SPIRE_FOLDER', folder).replaceAll('SPIRE_DATA', data),
    );
    await sigil.rolledOut('spire', 'statefulset/spire-server');
    const create = 'kubectl -n spire exec spire-server-0 -- /spire/spire-server entry create';
    const nodes = 'spiffe://example.org/nodes';
    await follow(`${create} -node -spiffeID ${nodes} -selector k8s_psat:cluster:example-cluster
      ${create} -parentID ${nodes} -spiffeID ${idOf('web')} -selector k8s:sa:web
      ${create} -parentID ${nodes} -spiffeID ${idOf('orders')} -selector k8s:sa:orders
      ${create} -parentID ${nodes} -spiffeID spiffe://example.org/sigil-server -selector k8s:sa:sigil-server -downstream`);
    await sigil.apply('helm');
  }

  const commandsOf = (heading: string) =>
    readPage('docs/migrating-from-spire-charts.md')
      .commandsOf(heading)
      .map((commands) => `VALUES=integration/kubernetes/helm/moved-values.yaml\n${commands}`);

  /** Follows the steps that come after Sigil's server has started. */
  async function moveNodes(): Promise<void> {
    const [prepareSpire = '', move = '', standAlone = ''] = commandsOf('Move the nodes');
    await follow(prepareSpire);
    for (const [node, app] of Object.entries({ n2: 'web', n1: 'orders' })) {
      await follow(`NODE=${node}\n${move}`);
      await sigil.untilServed(app);
      assert.deepEqual(await sigil.ask(), verifiedPeers);
    }
    await follow(`kubectl -n spire delete statefulsets,daemonsets --all --cascade=foreground
      kubectl delete -k manifests/csi-driver --cascade=foreground`);
    await replaceAll(standAlone);
  }

  test("Sigil's server takes over a real SPIRE, keeps its root and serves its agents, and no request fails", async () => {
    await resetCluster();
    await startSpire();
    const root = await follow(
      'kubectl -n spire exec spire-server-0 -- /spire/spire-server bundle show',
    );
    await underTraffic(async () => {
      await follow(commandsOf('Take over the server').join(''));
      assert.equal(await sigil.server('bundle', 'show'), root);
      // The next step restarts SPIRE's agents. They have no stored keys, so they attest to Sigil.
      await follow(commandsOf('Move the nodes')[0] ?? '');
      await eventually("both of SPIRE's agents have attested to Sigil", async () => {
        const log = await follow('kubectl -n spire logs -l app.kubernetes.io/name=agent --tail=-1');
        assert.equal(log.match(/Node attestation was successful/g)?.length, 2, log.slice(-3000));
        return true;
      });
      await moveNodes();
    });
    assert.equal(await sigil.server('bundle', 'show'), root);
  });

  test('without a takeover, a cluster migrates from a real SPIRE node by node, and no request fails', async () => {
    await resetCluster();
    await startSpire();
    await underTraffic(async () => {
      await follow(commandsOf('Without a takeover').join(''));
      await moveNodes();
    });
    await sigil.agent('healthcheck', '-socketPath', '/run/spire/agent-sockets/api.sock');

    // The next CA is Sigil's own root, and a new pod gets its socket and identity.
    const roots = async () =>
      (await sigil.server('bundle', 'show')).match(/BEGIN CERTIFICATE/g)?.length;
    assert.equal(await roots(), 1);
    await sigil.server('localauthority', 'x509', 'prepare');
    await eventually('the bundle has both roots', async () => when((await roots()) === 2));
    await sigil.kubectl('-n', 'sigil-example', 'delete', 'pod', '-l', 'app=web');
    assert.deepEqual(await sigil.ask(), verifiedPeers);
  });
});
