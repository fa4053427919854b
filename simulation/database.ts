import { SpiffeError } from '../common/errors/spiffe-error.ts';
import type { Bundle } from '../common/spiffe/bundle.ts';
import { parseTrustDomain } from '../common/spiffe/trust-domain.ts';
import { certificatesToPem } from '../common/x509/pem.ts';
import type { Datastore } from '../server/datastore/datastore.ts';
import { openSqliteDatastore } from '../server/datastore/sqlite/sqlite-datastore.ts';
import type { Snapshot } from '../server/datastore/takeover.ts';
import { textOf } from './independent-verifier.ts';
import { putFile } from './files.ts';

export const trustDomain = parseTrustDomain('sim.test');

export const databaseFaults = ['unreachable', 'silent', 'full', 'read-only'] as const;
export type DatabaseFault = (typeof databaseFaults)[number];

/** How one run of a server reaches the database. */
interface Access {
  readonly isAlive: () => boolean;
  readonly findFault: () => DatabaseFault | undefined;
  readonly sleep: (ms: number) => Promise<void>;
  /** Called before each write of the CA's state; it may kill the server. */
  readonly onWrite: () => void;
}

/** The database that all servers share. */
export class Database {
  store = this.#open();
  /** When a fault last ended for a server. */
  repairedAtMs = 0;
  /** The currently stored bundle of the trust domain. */
  bundle: Bundle | undefined;
  /** Every root that the bundle ever had. */
  readonly roots = new Set<string>();

  get untaintedRoots(): readonly Uint8Array[] {
    return this.bundle?.x509Authorities.flatMap(({ der, tainted }) => (tainted ? [] : [der])) ?? [];
  }

  async backUp(): Promise<Snapshot> {
    const { agents, bundles, entries, journals } = this.store;
    const all = { size: 1000, token: '' };
    return {
      agents: (await agents.list({}, all)).items,
      bundles: (await bundles.list(all)).items,
      entries: (await entries.list({}, all)).items,
      journals: (await journals.list(all)).items,
      relationships: [],
    };
  }

  /** Replaces the database with a backup. No server may be running. */
  async restore(backup: Snapshot, nowMs: number): Promise<void> {
    await this.store.close();
    this.store = this.#open();
    await this.store.takeover.replace(backup, nowMs, () => undefined);
    this.bundle = undefined;
  }

  /**
   * Returns the store as one server sees it. A killed server can neither write nor receive
   * notifications.
   */
  connect({ isAlive, findFault, sleep, onWrite }: Access): Datastore {
    const guard = (part: object) =>
      new Proxy(part, {
        get: (_, name) => {
          const method: unknown = Reflect.get(part, name);
          if (typeof method !== 'function') return method;
          if (name === 'subscribe')
            return (listener: () => void) => this.#subscribe(listener, isAlive);
          return (...args: unknown[]): unknown => {
            if (isAlive() && (name === 'change' || part === this.store.journals)) onWrite();
            if (!isAlive()) return new Promise(() => undefined);
            const fault = findFault();
            const isReadable = fault === 'full' || fault === 'read-only';
            if (fault === undefined || (isReadable && readingMethod.test(String(name))))
              return Reflect.apply(method, part, args);
            const code = fault === 'read-only' ? 'STORAGE_FAILED' : 'STORAGE_UNAVAILABLE';
            const fail = () => Promise.reject(new SpiffeError(code, `the database is ${fault}`));
            return fault === 'silent' ? sleep(silenceMs).then(fail) : fail();
          };
        },
      });
    const parts = Object.entries(this.store).map(
      ([name, part]) => [name, guard(part as object)] as const,
    );
    return { ...this.store, ...Object.fromEntries(parts), close: () => Promise.resolve() };
  }

  #open(): Datastore {
    const store = openSqliteDatastore({
      path: ':memory:',
      disableMigration: false,
      codeVersion: 'simulated',
      nowMs: 0,
    });
    const change = store.bundles.change.bind(store.bundles);
    store.bundles.change = async (...args) => this.#published(await change(...args));
    return store;
  }

  #subscribe(listener: () => void, isAlive: () => boolean): () => void {
    const leave = this.store.changes.subscribe(() => (isAlive() ? listener() : leave()));
    return leave;
  }

  /** Keeps the nodes' `trust_bundle_path` current, as a published ConfigMap does. */
  #published(bundle: Bundle): Bundle {
    if (bundle.sequenceNumber === this.bundle?.sequenceNumber) return bundle;
    this.bundle = bundle;
    const ders = bundle.x509Authorities.map(({ der }) => der);
    for (const der of ders) this.roots.add(textOf(der));
    putFile('bundle.pem', certificatesToPem(ders));
    return bundle;
  }
}

const readingMethod = /^(find|list|count|since|revision)/;
/** When the PostgreSQL client gives up. */
const silenceMs = 12_000;
