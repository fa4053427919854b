// Tests the chart's console on a mesh in which several things are broken. Each test builds on the
// previous ones.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { dirname } from 'node:path';
import { after, before, suite, test } from 'node:test';
import type { Browser } from 'playwright-core';
import { helmPath } from '../../scripts/chart/render.ts';
import { reasonToSkip } from '../kubernetes/cluster/cluster.ts';
import { Deployment } from '../kubernetes/deployment.ts';
import { eventually } from '../harness/poll.ts';
import { Workspace } from '../harness/workspace.ts';
import { box, namespace, workload } from '../mesh/objects.ts';
import { launchBrowser, Visitor } from './browser.ts';

suite(
  'the console of a mesh with problems',
  { skip: reasonToSkip({ like: 'kubeadm' }), timeout: 1_800_000 },
  () => {
    let workspace: Workspace;
    let sigil: Deployment;
    let browser: Browser;
    let operator: Visitor;
    let address = '';
    let notes = '';
    const sh = (commands: string) =>
      sigil.follow(`PATH='${dirname(helmPath())}':$PATH\n${commands}`);
    const noted = (words: string) =>
      notes.split('\n').find((line) => line.includes(words)) ?? assert.fail(notes);
    const ready = (...names: string[]) =>
      sh(
        names
          .map((name) => `kubectl -n ${name} rollout status deployment --timeout=400s`)
          .join('\n'),
      );
    const calling = (...hosts: string[]) => [
      box(
        `while sleep 3; do for host in ${hosts.join(' ')}; do timeout 9 wget -qO- http://$host:8080/; done; done`,
      ),
    ];
    const resource = (kind: string, name: string, spec: object) => ({
      apiVersion: 'spire.spiffe.io/v1alpha1',
      kind,
      metadata: { name },
      spec,
    });

    async function signIn(command: string, path = '/'): Promise<Visitor> {
      const visitor = await Visitor.at(browser, address + path);
      await visitor.page.getByLabel('Token').fill((await sh(command)).trim());
      await visitor.press('Sign in');
      return visitor;
    }

    /**
     * Checks the page, then runs its first command, whose output must contain the page's headings.
     */
    async function inspect(name: string): Promise<string> {
      await operator.inspect(name);
      const command = await operator.page.locator('.terminal pre').first().innerText();
      const printed = await sh(
        `kubectl -n sigil exec sigil-server-0 -c sigil-server -- ${command}`,
      );
      for (const heading of await operator.page
        .locator('h1, .card:has(table) h2')
        .allTextContents())
        assert.ok(printed.includes(heading), `${command} lacks "${heading}":\n${printed}`);
      return printed;
    }

    /** Relays kubectl's forwarded port from the node's network namespace to the browser's. */
    async function forward(): Promise<string> {
      const { nsexec } = sigil.cluster.node;
      await eventually('the console listens', () =>
        sh('kubectl -n sigil logs sigil-server-0 -c console | grep "is at"'),
      );
      await sh(
        `(while :; do ${noted('port-forward')} || sleep 1; done) >/dev/null 2>&1 </dev/null &`,
      );
      await eventually('the port is forwarded', () => sh('curl -sS http://127.0.0.1:8090/'));
      const relay = createServer((socket) => {
        const child = spawn(nsexec, ['busybox', 'nc', '127.0.0.1', '8090'], {
          stdio: ['pipe', 'pipe', 'ignore'],
        });
        socket
          .on('error', () => child.stdin.end())
          .pipe(child.stdin)
          .on('error', () => socket.destroy());
        child.stdout.pipe(socket);
      });
      await once(relay.listen(0, '127.0.0.1').unref(), 'listening');
      return `http://127.0.0.1:${(relay.address() as AddressInfo).port}`;
    }

    before(async () => {
      workspace = new Workspace();
      browser = await launchBrowser();
      workspace.defer(() => browser.close());
      sigil = await Deployment.startLikeKubeadm([], 1);
      workspace.defer(() => sigil.stop());
      await sigil.cluster.apply(
        ...namespace('shop', 'privileged'),
        ...workload('shop/reports', calling('orders', 'ledger.bank')),
      );
      await ready('shop');
      notes = await sh(
        'helm install sigil manifests/chart -n sigil --create-namespace --wait --timeout 10m --set console.enabled=true,server.persistence.enabled=false,mesh.webhook.replicas=1',
      );
      await sigil.cluster.apply(
        ...namespace('shop', 'privileged', 'permissive'),
        ...namespace('stock', 'privileged', 'permissive'),
        ...namespace('bank', 'privileged', 'strict'),
        ...workload('shop/orders', [box()]),
        ...workload('stock/shelves', [box()]),
        ...workload('bank/ledger', [box()]),
        ...workload('bank/payouts', [box()], {
          annotations: { 'sigil/identity': 'spiffe://example.org/payouts' },
        }),
        resource('ClusterSPIFFEID', 'payouts', {
          spiffeIDTemplate: 'spiffe://example.org/{{ .PodMeta.Nmae }}',
          podSelector: { matchLabels: { app: 'payouts' } },
        }),
        resource('ClusterFederatedTrustDomain', 'supplier', {
          trustDomain: 'supplier.test',
          bundleEndpointURL: 'https://127.0.0.1:1/bundle',
          bundleEndpointProfile: { type: 'https_web' },
        }),
      );
      await ready('shop', 'stock');
      await sigil.rolledOut('bank', 'deployment/ledger');
      await sigil.cluster.apply(
        ...workload('shop/web', calling('orders', 'shelves.stock', 'ledger.bank')),
      );
      await sigil.server(
        ...`entry create -spiffeID spiffe://example.org/backup -parentID spiffe://example.org/vm -selector unix:uid:34 -hint <img/src=x> -entryExpiry ${Math.floor(Date.now() / 1000) + 3.5 * 86_400}`.split(
          ' ',
        ),
      );
      address = await forward();
      operator = await signIn(noted('create token'), '/traffic');
    });
    after(() => workspace.dispose());

    test('the traffic map and table show each call with both SPIFFE IDs and mark plaintext calls', async () => {
      await operator.sees(
        'Calls',
        /shop\/web spiffe:\S+\/sa\/web bank\/ledger spiffe:\S+\/sa\/ledger 8080 mTLS/,
      );
      await operator.sees('Calls', /shop\/reports shop\/orders (\S+ )?8080 Plain/);
      await operator.sees('Calls', /shop\/reports bank\/ledger (\S+ )?8080 Refused/);
      assert.equal(
        await operator.page
          .getByRole('img', { name: 'shop/reports to shop/orders: Plain' })
          .count(),
        1,
      );
    });

    test('the traffic page shows whether each namespace can switch to strict mode', async () => {
      await operator.sees(
        'May I switch',
        /shop permissive Not yet .*shop\/reports.* stock permissive Too early Every caller so far uses mTLS/,
      );
      await operator.inspect('traffic');
      await operator.follow('stock');
      await operator.sees('', /strict\? Too early/);
      await inspect('namespace');
    });

    test('the overview page shows all five of its summaries without a click', async () => {
      await operator.follow('Overview');
      await operator.sees('', /\d things need attention 1 of 1 agent reporting/);
      await operator.sees(
        'How long',
        /3 h \d+ min\. The first X509-SVID to end would be spiffe:\S+ at agent n\d/,
      );
      await operator.sees(
        'get no identity',
        /bank\/payouts No identity 1 The sidecar asks for spiffe:\/\/example.org\/payouts/,
      );
      await operator.sees('should be in the mesh', /shop\/reports No sidecar 1 .*restart it/);
      await operator.sees('What expires', /spiffe:\/\/example.org\/backup in 3 days/);
      assert.match(await inspect('overview'), /3 h \d+ min\. The first X509-SVID to end/);
    });

    test('a refused call links to its cause, and the printed command gives the same cause', async () => {
      await operator.follow('Overview', 'shop/reports → bank/ledger');
      await operator.sees(
        'What would a new call do',
        /Refused .*pod shop\/reports\S+ has no sidecar/,
      );
      assert.match(await inspect('call'), /has no sidecar/);
      const [, ...command] = (await operator.page.locator('pre').last().innerText()).split(' ');
      assert.match(await sigil.server(...command), /has no sidecar/);
    });

    test('links lead from a pod without identity to the misspelt resource and its author', async () => {
      await operator.follow('Overview', 'bank/payouts');
      await inspect('workload');
      await operator.follow('ClusterSPIFFEID/payouts');
      await operator.sees('', /Nmae.* Written by kubectl/);
      await inspect('resource');
      await operator.follow('Federation', 'supplier.test');
      await operator.sees('', /Fetch fails.*ClusterFederatedTrustDomain\/supplier/);
      await operator.inspect('partner');
    });

    test('an identity can be found by keyboard, and its page shows selectors, author and an escaped hint', async () => {
      const { keyboard } = operator.page;
      await operator.page.goto('/');
      for (let stop = 0; stop < 3; stop++) await keyboard.press('Tab');
      await keyboard.type('uid:34');
      await operator.navigates(keyboard.press('Enter'));
      for (const key of ['Tab', 'Enter', 'Tab']) await keyboard.press(key);
      await operator.navigates(keyboard.press('Enter'));
      await operator.sees('', /Reaches no agent.* unix:uid:34 .*Hint: <img\/src=x>/);
      await operator.sees('History', /Entry created uid 65532 on the admin socket/);
      await operator.follow('Workloads', 'shop/web', /^n\d$/);
      await operator.sees('', /Reporting.*sa\/web.*Attested by k8s_psat/);
    });

    test('Kubernetes RBAC determines what each user sees', async () => {
      const token = 'kubectl -n stock create token job --audience sigil-console';
      const wrongAudience = await signIn('kubectl -n sigil create token sigil-viewer');
      assert.match(await wrongAudience.read(), /not for the audience sigil-console/);
      await wrongAudience.inspect('login');
      assert.match(await (await signIn(token)).read(), /stock:job may see nothing/);
      await sh(
        'kubectl -n stock create rolebinding console --clusterrole sigil-console-viewer --serviceaccount stock:job',
      );
      await eventually('the binding counts', () =>
        sh(
          'kubectl -n stock auth can-i --list --as system:serviceaccount:stock:job | grep consoles',
        ),
      );
      const team = await signIn(token, '/search');
      assert.match(await team.read(), /stock\/shelves/);
      assert.doesNotMatch(await team.read(), /bank|shop|backup/);
      assert.equal((await team.page.goto('/agents'))?.status(), 404);
    });

    test('the console container has no token, key or admin socket, and its pages contact no other host', async () => {
      const found = (container: string) =>
        sh(
          `kubectl -n sigil exec sigil-server-0 -c ${container} -- node -p '["/var/run/secrets/kubernetes.io/serviceaccount/token", "/var/lib/sigil/keys.json", "/tmp/spire-server/private/api.sock"].filter(fs.existsSync).length'`,
        );
      assert.deepEqual([await found('sigil-server'), await found('console')].map(Number), [3, 0]);
      assert.deepEqual([...operator.origins], [address]);
    });

    test('the rotation page guides through a CA rotation and lists who still holds the old root', async () => {
      const runStep = async (verb: string) => {
        await operator.sees('Where am I', new RegExp(`x509 ${verb}`));
        await sigil.server(
          ...(await operator.page.locator('pre').first().innerText()).split(' ').slice(1),
        );
      };
      await operator.follow('CA rotation');
      await runStep('prepare');
      await runStep('activate');
      await operator.sees(
        'Who still holds the old root',
        /n\d \d X509-SVIDs? in use(, such as)? spiffe:\/\/example.org\/ns\//,
      );
      assert.match(await inspect('rotation'), /old root\?\s+Agent : n\d\s+What +: \d X509-SVID/);
      await operator.follow(/^X.509 root/);
      await operator.inspect('authority');
      await operator.follow('CA rotation');
      await runStep('taint');
      await runStep('revoke');
      await operator.sees('', /No rotation is under way.* Removed uid 65532/);
    });

    test('each list page passes the accessibility checks and fits a phone', async () => {
      for (const name of [
        'workloads',
        'identities',
        'agents',
        'resources',
        'partners',
        'history',
        'search',
      ]) {
        await operator.page.goto(name === 'search' ? '/search?q=payouts' : `/${name}`);
        await operator.inspect(name);
      }
    });
  },
);
