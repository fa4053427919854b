// What operators and their tools do to an installation. Each operation ends with one ready server, after
// the steps that Sigil's messages and manual name for it.
import assert from 'node:assert/strict';
import { readPage } from '../harness/page.ts';
import { eventually, when } from '../harness/poll.ts';
import type { Installation } from './installation.ts';

export type Storage = 'secret' | 'both' | 'volume';
type Failure = 'missing image' | 'unreachable Vault';

/** The ways of applying the chart. Argo CD renders it without a cluster, and makes the calls of kubectl. */
export const ways = {
  helm4: [
    '',
    '--server-side=true --force-conflicts',
    '--server-side=false',
    '--server-side=false --force-replace',
  ],
  helm3: ['', '--force'],
  kubectl: ['apply', 'apply --server-side --force-conflicts', 'replace', 'replace --force'],
} as const;
export type Tool = keyof typeof ways;

interface Revision {
  readonly storage: Storage;
  readonly isReleased?: boolean;
  readonly failure?: Failure;
}

const secrets = ['sigil-state-primary', 'sigil-state'];
const isForced = (way: string) => /--force($|-replace)|replace/.test(way);

export class Operator {
  /** What the cluster runs. */
  revision: Revision;
  /** The numbers of Helm's revisions that worked. */
  readonly history = new Map<number, Revision>();
  readonly tool: Tool;
  readonly #sigil: Installation;
  #applied = 0;
  #copies: Map<string, unknown>[] = [];

  constructor(sigil: Installation, tool: Tool, first: Revision) {
    this.#sigil = sigil;
    this.tool = tool;
    this.revision = first;
  }

  /** Applies today's chart with a changed pod, and waits for the rollout. */
  async upgrade(way: string, storage = this.revision.storage): Promise<void> {
    await this.#apply(way, { storage });
    await this.#settle({ storage });
  }

  async install(): Promise<void> {
    await this.#apply(ways[this.tool][0], this.revision);
    await this.#settle(this.revision);
  }

  /** Applies a revision whose server cannot start, and goes back. */
  async failUpgrade(failure: Failure, way: string, wayBack: string): Promise<void> {
    const { storage } = this.revision;
    const before = await this.#sigil.untilRolledOut();
    const { process: oldProcess } = before;
    await this.#apply(way, { storage, failure });
    if (failure === 'unreachable Vault') await this.#sigil.untilLogged(/ECONNREFUSED/);
    else await this.#untilPod('missing');
    if (failure === 'missing image' && storage === 'secret' && way !== 'replace --force') {
      await this.#sigil.addEntryAndBlock();
      assert.equal(before.process, oldProcess, 'the old server keeps serving');
    }
    const last = [...this.history.keys()].at(-1);
    if (last === undefined) await this.#apply(wayBack, { storage });
    else await this.#rollBack(last, wayBack);
    // Kubernetes does not replace a StatefulSet's pod that never became ready.
    if (storage !== 'secret') await this.#deletePods();
    if (last === undefined) await this.#settle({ storage });
    else await this.#settleAfterRollback(this.revision, [way, wayBack].find(isForced));
  }

  /** Rolls back to a revision with the same storage. */
  async rollBack(number: number, way: string): Promise<void> {
    await this.#rollBack(number, way);
    await this.#settleAfterRollback(
      this.history.get(number) ?? assert.fail(),
      [way].find(isForced),
    );
  }

  /** Applies today's chart after the server has died without a successor. */
  async upgradeWithoutServer(way: string): Promise<void> {
    const { storage, isReleased } = this.revision;
    const kind = storage === 'secret' ? 'deployment' : 'statefulset';
    const { process: server } = await this.#sigil.untilRolledOut();
    server?.kill('SIGSTOP');
    await this.#sigil.sh(`kubectl -n sigil scale ${kind}/sigil-server --replicas=0`);
    await eventually('the pod is deleted', async () =>
      when(!(await this.#sigil.sh('kubectl -n sigil get pods')).includes('sigil-server')),
    );
    server?.kill('SIGKILL');
    // `kubectl scale` has taken over the field `replicas`.
    const conflictFree = this.tool === 'helm4' && way === '' ? ways.helm4[1] : way;
    if (isReleased === true && storage === 'secret' && this.tool !== 'kubectl') {
      await assert.rejects(this.#apply(conflictFree, { storage }), /Upgrade while no server runs/);
      await this.#sigil.sh(readPage('docs/upgrading.md').commandsOf('From 0.5 to 0.6')[0] ?? '');
    }
    await this.upgrade(conflictFree);
  }

  /** Moves to a neighbouring storage, as docs/storage.md does. Argo CD prunes the old workload late. */
  async move(storage: Storage, way: string): Promise<void> {
    const from = this.revision.storage;
    if (from === 'volume') await this.#keepOldSecretsOrNot(way);
    const kindChanges = from === 'secret' || storage === 'secret';
    await this.#apply(kindChanges && way.startsWith('replace') ? 'apply' : way, { storage });
    if (kindChanges && this.tool === 'kubectl') {
      await this.#sigil.untilLogged(/has taken over the state/);
      await this.#sigil.addEntryAndBlock();
      const kind = from === 'secret' ? 'deployment' : 'statefulset';
      await this.#sigil.sh(`kubectl -n sigil delete ${kind} sigil-server`);
    }
    await this.#settle({ storage });
  }

  async reinstall(): Promise<void> {
    const { storage } = this.revision;
    await this.#sigil.sh(
      this.tool === 'kubectl'
        ? `${this.#template({ storage })} | kubectl delete --ignore-not-found -f -`
        : `${this.#helm()} uninstall sigil -n sigil`,
    );
    await eventually('no server runs', () => when(this.#sigil.kubelet.servers.size === 0));
    this.history.clear();
    await this.upgrade(ways[this.tool][0]);
  }

  /** Kills the server, which the kubelet restarts, or its whole pod. */
  async kill(withPod: boolean): Promise<void> {
    const pod = await this.#sigil.untilRolledOut();
    const { process: server } = pod;
    server?.kill('SIGKILL');
    if (withPod) await this.#deletePods();
    await eventually('the server is gone', () => when(pod.process !== server));
    await this.#sigil.untilRolledOut();
  }

  /** Copies the Secrets, as a backup of etcd would. */
  async copySecrets(): Promise<void> {
    const copy = new Map<string, unknown>();
    for (const name of secrets) {
      const data = (await this.#sigil.find(`secrets/${name}`))?.['data'];
      if (data !== undefined) copy.set(name, data);
    }
    this.#copies.push(copy);
  }

  /**
   * Puts back an earlier copy of both Secrets, or of the one at `only`. The server keeps running, is
   * restarted in its folder, or loses its pod, which needs a copy that stays.
   */
  async putBack(pick: (count: number) => number, then: 'runs' | 'restarts' | 'loses its pod') {
    const pod = await this.#sigil.untilRolledOut();
    const { process: server } = pod;
    const copy = [...(this.#copies[pick(this.#copies.length)] ?? [])];
    const chosen = then === 'loses its pod' ? copy.splice(pick(copy.length), 1) : copy;
    if (then !== 'runs') server?.kill('SIGSTOP');
    for (const [name, data] of chosen) {
      const patch = JSON.stringify([{ op: 'add', path: '/data', value: data }]);
      await this.#sigil.sh(`kubectl -n sigil patch secret ${name} --type=json -p '${patch}'`);
    }
    if (then === 'loses its pod') await this.#deletePods();
    if (then !== 'runs') server?.kill('SIGKILL');
    if (then !== 'runs') await eventually('it is gone', () => when(pod.process !== server));
    await this.#sigil.untilRolledOut();
  }

  /** Helm refuses a Secret from an earlier time. Without a cluster to look at, the server decides. */
  async #keepOldSecretsOrNot(way: string): Promise<void> {
    if (this.tool === 'kubectl' || !(await this.#sigil.find('secrets/sigil-state'))) return;
    await assert.rejects(this.#apply(way, { storage: 'both' }), /A Secret from an earlier time/);
    const [moveAside] = readPage('docs/storage.md').commandsOf('A Secret from an earlier time');
    await this.#sigil.sh(`cd "$HOME"; rm -f old-state.json\n${moveAside}`);
  }

  /** After force, 0.5 may lack its state or its bundle. The manual says to upgrade again. */
  async #settleAfterRollback(revision: Revision, forcedWay: string | undefined): Promise<void> {
    if (revision.isReleased !== true || forcedWay === undefined) return this.#settle(revision);
    const { kubelet } = this.#sigil;
    await eventually('a server of 0.5 serves, or waits for its root', () => {
      const serves = kubelet.servers
        .values()
        .some(({ tag, isReady }) => tag === '0.5.0' && isReady);
      return when(serves || kubelet.log.includes('Refusing to create a new root'));
    });
    await this.#apply(forcedWay, { storage: revision.storage });
    if (revision.storage !== 'secret') await this.#deletePods();
    await this.#settle({ storage: revision.storage });
  }

  async #rollBack(number: number, way: string): Promise<void> {
    await this.#sigil.sh(`${this.#helm()} rollback sigil ${number} -n sigil ${way}`);
  }

  async #settle(revision: Revision): Promise<void> {
    await this.#sigil.untilRolledOut();
    this.revision = revision;
    if (this.tool === 'kubectl') return;
    const selector =
      '-l owner=helm,status=deployed -o jsonpath={.items[-1].metadata.labels.version}';
    const number = await this.#sigil.sh(`kubectl -n sigil get secrets ${selector}`);
    this.history.set(Number(number), revision);
  }

  async #apply(way: string, revision: Revision): Promise<void> {
    if (this.tool !== 'kubectl') {
      await this.#sigil.sh(
        `${this.#helm()} upgrade --install ${this.#chartAndValues(revision)} ${way}`,
      );
      return;
    }
    // Argo CD creates what it cannot replace.
    const create =
      way === 'replace' ? 'kubectl create -f "$HOME/all.yaml" 2>/dev/null || true' : '';
    await this.#sigil.sh(`${this.#template(revision)} >"$HOME/all.yaml"
      ${create}
      kubectl ${way} -f "$HOME/all.yaml"`);
  }

  #template(revision: Revision): string {
    return `helm template ${this.#chartAndValues(revision)} --skip-tests`;
  }

  #chartAndValues({ storage, isReleased, failure }: Revision): string {
    const vault = { address: 'http://127.0.0.1:1', role: 'sigil' };
    const server = {
      persistence: { enabled: storage !== 'secret', secret: storage !== 'volume' },
      podAnnotations: { applied: String(++this.#applied) },
      ...(failure === 'missing image' && { image: { tag: 'missing' } }),
      ...(failure === 'unreachable Vault' && {
        keyManager: { vault, identifier: this.#applied % 2 === 0 ? 'production' : '' },
      }),
    };
    const chart = isReleased === true ? this.#sigil.releasedChart : 'manifests/chart';
    return `sigil ${chart} -n sigil -f ${this.#sigil.valuesFile({ server })}`;
  }

  #helm(): string {
    return this.tool === 'helm3' ? 'helm3' : 'helm';
  }

  #deletePods(): Promise<string> {
    return this.#sigil.sh(
      'kubectl -n sigil delete pods -l app.kubernetes.io/name=sigil-server --wait=false',
    );
  }

  async #untilPod(tag: string): Promise<void> {
    const { servers } = this.#sigil.kubelet;
    await eventually(`a pod has the tag ${tag}`, () =>
      when(servers.values().some((server) => server.tag === tag)),
    );
  }
}
