import type { CallOptions, LocalPeer, Method } from '../common/rpc/contract.ts';
import { workloadService } from '../common/rpc/services/workload.ts';
import type { Selector } from '../common/spiffe/selector.ts';
import { splitCertificates } from '../agent/workload-client/split-certificates.ts';
import { callOnce, failure, openCall, type Endpoint, type Link } from './calls.ts';
import type { Universe } from './universe.ts';

/** An identity as a workload has it. */
export interface HeldSvid {
  readonly spiffeId: string;
  readonly chainDer: readonly Uint8Array[];
  readonly keyDer: Uint8Array;
  readonly rootsDer: readonly Uint8Array[];
}

/** What a workload hears; the world checks it. */
export interface Witness {
  svids(workload: Workload, held: readonly HeldSvid[]): void;
  token(workload: Workload, spiffeId: string, token: string): void;
  refused(workload: Workload, error: unknown): void;
}

/** Where it runs. */
interface Node {
  /** Of the agent, while that runs. */
  readonly socket: Endpoint | undefined;
}

const options: CallOptions = { metadata: { 'workload.spiffe.io': 'true' } };

/** A process that wants an identity, as go-spiffe does: one stream, opened again when it ends. */
export class Workload {
  readonly name: string;
  readonly pid: number;
  readonly selectors: readonly Selector[];
  held: readonly HeldSvid[] = [];
  lastError: unknown;
  readonly #node: Node;
  readonly #universe: Universe;
  readonly #witness: Witness;
  /** How each open connection is broken. */
  readonly #open = new Set<(error: unknown) => void>();
  #connections = 0;

  constructor(name: string, pid: number, node: Node, universe: Universe, witness: Witness) {
    this.name = name;
    this.pid = pid;
    this.selectors = [
      { type: 'k8s', value: `sa:${name}` },
      { type: 'unix', value: `uid:${pid}` },
    ];
    this.#node = node;
    this.#universe = universe;
    this.#witness = witness;
  }

  start(): void {
    void this.#follow();
    void this.#askForTokens();
  }

  /** The agent's process ended, and with it its connections. */
  cutOff(): void {
    const error = failure('UNAVAILABLE', 'read ECONNRESET');
    for (const cut of this.#open) cut(error);
    this.#open.clear();
  }

  async #follow(): Promise<never> {
    for (;;) {
      try {
        const { open } = this.#connect();
        const stream = open(workloadService.FetchX509SVID, options);
        await stream.send({});
        stream.end();
        for await (const { svids } of stream.messages) {
          this.held = svids.map((svid) => ({
            spiffeId: svid.spiffe_id,
            chainDer: splitCertificates(svid.x509_svid),
            keyDer: svid.x509_svid_key,
            rootsDer: splitCertificates(svid.bundle),
          }));
          this.lastError = undefined;
          this.#witness.svids(this, this.held);
        }
      } catch (error) {
        this.lastError = error;
        this.#witness.refused(this, error);
      }
      await this.#universe.wait(5_000);
    }
  }

  async #askForTokens(): Promise<never> {
    for (;;) {
      await this.#universe.wait(1_800_000 + this.pid * 1_000);
      try {
        const { close, open } = this.#connect();
        const request = { audience: ['peer'] };
        const asked = callOnce(open, workloadService.FetchJWTSVID, request, options);
        const { svids } = await asked.finally(close);
        for (const { spiffe_id: id, svid } of svids) this.#witness.token(this, id, svid);
      } catch (error) {
        this.#witness.refused(this, error);
      }
    }
  }

  #connect() {
    const { socket } = this.#node;
    if (socket === undefined) throw failure('UNAVAILABLE', 'connect ENOENT');
    const broken = Promise.withResolvers<never>();
    broken.promise.catch(() => undefined);
    const closed = new AbortController();
    const cut = (error: unknown) => {
      closed.abort();
      broken.reject(error);
    };
    this.#open.add(cut);
    const peer: LocalPeer = {
      kind: 'local',
      connectionId: `${this.name}-${this.#connections++}`,
      pid: this.pid,
      uid: 1000,
      gid: 1000,
      isAlive: () => true,
      closed: closed.signal,
    };
    const link: Link = { peer, transit: () => Promise.resolve(), broken: broken.promise };
    const clock = { after: (ms: number, run: () => void) => this.#universe.after(ms, run) };
    return {
      open: <Q, R>(method: Method<Q, R>, own: CallOptions) =>
        openCall(() => socket, Promise.resolve(link), method, own, clock),
      close: () => {
        this.#open.delete(cut);
        closed.abort();
      },
    };
  }
}
