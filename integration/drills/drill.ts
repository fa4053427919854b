// The drills break the control plane of a two-node cluster, and repair it with the commands of the manual. Each starts
// from an installation of 0.4 with a policy, a block, a ban and an entry that was made by hand.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';
import { helmPath } from '../../scripts/chart/render.ts';
import { readPage } from '../harness/page.ts';
import { eventually, when } from '../harness/poll.ts';
import { projectRoot } from '../harness/project.ts';
import type { Image } from '../kubernetes/cluster/cluster.ts';
import { Deployment } from '../kubernetes/deployment.ts';
import { extract } from '../kubernetes/helm/previous-installation.ts';
import { box, enforcingPolicy, namespace, object, workload } from '../mesh/objects.ts';
import { releases } from '../spire/previous-release.ts';
import { assertAlert } from './alerts.ts';

/** All call `orders` on n1. The policy does not allow `denied`, and allows `blocked`. */
const callers = { near: 'n1', far: 'n2', denied: 'n1', blocked: 'n1' };
type Caller = keyof typeof callers;

const callLoop = `while sleep 1; do
  timeout 20 wget -qO/dev/null http://$ORDERS_SERVICE_HOST:8080 2>/dev/null && echo answered || echo failed; done`;
const on = (node: string) => ({ pod: { nodeSelector: { 'kubernetes.io/hostname': node } } });
const onSecondNode = {
  matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: ['n2'] }],
};

export const values = {
  metrics: { enabled: true },
  server: {
    // Agents expire in each outage. Workloads outlast one of three minutes.
    extraConfig: 'agent_ttl = "1m"\ndefault_x509_svid_ttl = "8m"',
    affinity: {
      nodeAffinity: {
        preferredDuringSchedulingIgnoredDuringExecution: [
          { weight: 100, preference: onSecondNode },
        ],
      },
    },
  },
};

export class Drill {
  readonly sigil: Deployment;
  #state = '';

  private constructor(sigil: Deployment) {
    this.sigil = sigil;
  }

  static async start(images: readonly Image[] = ['release-0.4', 'postgres']): Promise<Drill> {
    return new Drill(await Deployment.startLikeKubeadm(images));
  }

  async stop(): Promise<void> {
    this.#setSecondNode('thaw');
    await this.sigil.stop();
  }

  sh(commands: string | undefined): Promise<string> {
    return this.sigil
      .follow(`PATH='${dirname(helmPath())}':$PATH BACKUP='${this.#path('backup.tar')}' NODE=n2
      sigil() { '${process.execPath}' cli/main.ts "$@" --sigilNamespace sigil; }
      ${commands ?? assert.fail('the manual lacks a block of commands')}`);
  }

  /** Changes values of the release. */
  set(flags: string): Promise<string> {
    return this.sh(`helm upgrade sigil manifests/chart -n sigil --reuse-values ${flags}`);
  }

  /** Installs 0.4, and populates it. */
  async install(): Promise<void> {
    await this.#makeMovableVolumes();
    const { commit } = releases.find(({ version }) => version === '0.4.0') ?? assert.fail();
    extract(commit, this.#path('release'), 'manifests/chart');
    writeFileSync(this.#path('values.json'), JSON.stringify(values));
    await this.#helm(`install sigil '${this.#path('release/manifests/chart')}' --create-namespace`);
    await this.populate();
  }

  /** Starts the applications, and makes state that Kubernetes does not hold. */
  async populate(): Promise<void> {
    await this.sigil.cluster.apply(
      ...namespace('shop', 'restricted', 'strict'),
      ...workload('shop/orders', [box()], on('n1')),
    );
    await this.allow('near', 'far', 'blocked');
    await this.sh('kubectl -n shop rollout status deployments --timeout=300s');
    for (const [name, node] of Object.entries(callers)) await this.startCaller(name, node);
    for (const name of ['near', 'far', 'blocked']) await this.untilCalls(name, 'answered');
    await this.sh(`server() { kubectl -n sigil exec service/sigil-server -- sigil-server "$@"; }
      server entry create -spiffeID spiffe://example.org/by-hand -parentID spiffe://example.org/vm -selector unix:uid:7
      server mesh block -spiffeID spiffe://example.org/ns/shop/sa/blocked
      token=$(server token generate | sed -n 's/^Token: //p')
      cat >'${this.#path('agent.conf')}' <<END
      agent { trust_domain = "example.org", insecure_bootstrap = true, join_token = "$token", server_port = 8081
        server_address = "$(kubectl -n sigil get service sigil-server -o jsonpath={.spec.clusterIP})"
        data_dir = "${this.#path('agent')}", socket_path = "${this.#path('agent/api.sock')}" }
      plugins { NodeAttestor "join_token" {}, KeyManager "memory" {}, WorkloadAttestor "unix" {} }\nEND
      '${process.execPath}' agent/main.ts run -config '${this.#path('agent.conf')}' >&2 &
      until server agent ban -spiffeID "spiffe://example.org/spire/agent/join_token/$token"; do kill -0 $!; sleep 1; done
      kill $! || true`);
    for (const name of ['blocked', 'denied']) await this.untilCalls(name, 'failed');
    this.#state = await this.#readState();
    assert.match(this.#state, /jwt-svid[^]*by-hand[^]*join_token/);
  }

  upgrade(): Promise<string> {
    return this.#helm('upgrade sigil manifests/chart');
  }

  allow(...accounts: readonly string[]): Promise<void> {
    const from = accounts.map((serviceAccount) => ({ serviceAccount }));
    return this.sigil.cluster.apply(enforcingPolicy('shop/orders', ...from));
  }

  startCaller(name: string, node: string): Promise<void> {
    return this.sigil.cluster.apply(...workload(`shop/${name}`, [box(callLoop)], on(node)));
  }

  async untilCalls(caller: string, outcome: 'answered' | 'failed'): Promise<void> {
    const last = () => this.sh(`kubectl -n shop logs deployment/${caller} -c app --tail=1`);
    await eventually(
      `a call of ${caller} has ${outcome}`,
      async () => when((await last()).includes(outcome)),
      { everyMs: 1000 },
    );
  }

  /** Runs `work` and waits for the checks to pass. Asserts that each call ended as it should meanwhile. */
  async underTraffic(t: TestContext, work: () => Promise<unknown>, except?: Caller): Promise<void> {
    const since = new Date().toISOString();
    try {
      await work();
      await this.untilCheck(/agents that are connected[^]*\n0 missing/);
    } catch (error) {
      t.diagnostic(
        await this.sh(
          'kubectl get pods -A -o wide; kubectl -n sigil logs service/sigil-server --tail=30 || true',
        ),
      );
      throw error;
    }
    for (const name of Object.keys(callers).filter((one) => one !== except)) {
      const log = await this.sh(`kubectl -n shop logs deployment/${name} -c app --timestamps`);
      const calls = log.split('\n').filter((line) => line > since && /answered|failed/.test(line));
      const expected = name === 'near' || name === 'far' ? 'answered' : 'failed';
      assert.notEqual(calls.length, 0, name);
      assert.deepEqual(
        calls.filter((line) => !line.endsWith(expected)),
        [],
        name,
      );
      t.diagnostic(`${name}: ${calls.length} ${expected}`);
    }
    await assertAlert(this.sigil, 'Sigil(NoServer|Root.*|Datastore.*|State.*)', false);
  }

  /** Asserts that the roots, JWT keys, entries and bans are those of the first installation. */
  async assertSameState(): Promise<void> {
    assert.equal(await eventually('the server answers', () => this.#readState()), this.#state);
    assert.match(await this.sh('sigil status -n shop || true'), /blocked-.* is blocked/);
  }

  /** Waits until the output of `sigil k8s check` matches. If the command fails, it ends with `FAILED`. */
  async untilCheck(expected: RegExp): Promise<void> {
    const check = async () => {
      assert.match(await this.sh('sigil k8s check 2>&1 || echo FAILED'), expected);
      return true;
    };
    await eventually('k8s check says so', check, { everyMs: 4000 });
  }

  /** Waits until `sigil k8s check` fails with the output that a section of docs/outages.md shows. */
  untilOutage(heading: string): Promise<void> {
    const { source } = readPage('docs/outages.md').outputOf(heading);
    return this.untilCheck(new RegExp(`${source}[^]*FAILED`));
  }

  /** Node n2 loses its link and stands still. */
  async loseServerNode({ isPoweredOff = false } = {}): Promise<void> {
    assert.equal(
      await this.sigil.podOf('sigil', 'app.kubernetes.io/name=sigil-server', '.spec.nodeName'),
      'n2',
    );
    await this.sh('ip link set node2 down');
    // A frozen server would keep the lock on its database. The node has its own namespace of processes.
    const stopServer =
      'kill -STOP $(pgrep -x kubelet); kill -9 $(pgrep -f "[r]un -config /etc/sigil/server.conf")';
    if (isPoweredOff) this.#onNode(2, stopServer);
    this.#setSecondNode('freeze');
  }

  async returnNode(): Promise<void> {
    this.#setSecondNode('thaw');
    this.#onNode(2, 'kill -CONT $(pgrep -x kubelet)');
    await this.sh('ip link set node2 up');
  }

  /** Runs `work` while a firewall on node n1 rejects packets to the server's port. */
  async withServerUnreachable(work: () => Promise<void>): Promise<void> {
    const rule = 'FORWARD -p tcp --dport 8081 -j REJECT --reject-with tcp-reset';
    this.#onNode(1, `iptables -I ${rule}`);
    try {
      await work();
    } finally {
      this.#onNode(1, `iptables -D ${rule}`);
    }
  }

  /** Starts PostgreSQL on n1, and follows the manual up to the second server. */
  async moveToPostgres(): Promise<void> {
    const manifest = readFileSync(
      join(projectRoot, 'integration/kubernetes/overlay/ha/postgres.yaml'),
      'utf8',
    )
      .replace('emptyDir: {}', `hostPath: { path: ${this.#makeFolder('postgres')} }`)
      .replace('terminationGrace', 'nodeName: n1\n      $&');
    await this.sigil.cluster.apply(manifest);
    await this.sh(`kubectl -n database rollout status deployment/postgres --timeout=300s
      kubectl -n sigil create secret generic sigil-database \
        --from-literal=connection_string='host=postgres.database dbname=sigil user=sigil password=sigil sslmode=disable'`);
    await assert.rejects(
      this.set(
        '--set postgres.secret=sigil-database,server.persistence.enabled=true,server.persistence.secret=false',
      ),
      /the new database lacks the root.*acceptLoss/,
    );
    const [stop, restore] = readPage('docs/storage.md').commandsOf('To PostgreSQL');
    await this.sh(stop);
    await this.backUp();
    await this.sh(restore);
  }

  async backUp(): Promise<void> {
    await this.sh('rm -f "$BACKUP"');
    await this.sh(readPage('docs/helm.md').commandsOf('Back up and restore')[0]);
  }

  #readState(): Promise<string> {
    return this
      .sh(`kubectl -n sigil exec service/sigil-server -- sh -ec 'sigil-server bundle show -format spiffe
      sigil-server entry show -spiffeID spiffe://example.org/by-hand; sigil-server agent list -banned true'
      kubectl -n sigil get configmap sigil-bundle -o jsonpath={.data}`);
  }

  #helm(words: string): Promise<string> {
    return this.sh(`helm ${words} -n sigil -f '${this.#path('values.json')}' --wait --timeout 10m`);
  }

  #onNode(number: 1 | 2, script: string): void {
    execFileSync(this.sigil.cluster.nodes[number - 1]?.nsexec ?? assert.fail(), [
      'bash',
      '-ec',
      script,
    ]);
  }

  #setSecondNode(action: 'freeze' | 'thaw'): void {
    const script = join(import.meta.dirname, '../kubernetes/cluster/cgroup.sh');
    execFileSync(script, [this.#path('n2'), action]);
  }

  /** Either node can mount these, like the network disks of a cloud. */
  async #makeMovableVolumes(): Promise<void> {
    await this.sh('kubectl delete pv --all');
    const volumes = [1, 2, 3, 4, 5].map((number) =>
      object('PersistentVolume', `disk-${number}`, {
        storageClassName: 'standard',
        capacity: { storage: '1Gi' },
        accessModes: ['ReadWriteOnce'],
        hostPath: { path: this.#makeFolder(`disk-${number}`) },
      }),
    );
    await this.sigil.cluster.apply(...volumes);
  }

  #makeFolder(name: string): string {
    mkdirSync(this.#path(name));
    chmodSync(this.#path(name), 0o777);
    return this.#path(name);
  }

  #path(name: string): string {
    return join(this.sigil.cluster.folder, name);
  }
}
