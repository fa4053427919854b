// server/state keeps a copy of a SQLite server's state in Kubernetes Secrets, so that the server can lose its volume or
// run without one. A transaction that changes essential rows commits only after the Secret holds it. A starting server
// claims the Secrets, which ends the writes of its predecessor. See docs/adr/0019-state-secret.md.
import { randomUUID } from 'node:crypto';
import { dirname } from 'node:path';
import type { Clock } from '../../common/clock/clock.ts';
import type { Environment } from '../../common/config/expand-env.ts';
import { messageOf, SpiffeError } from '../../common/errors/spiffe-error.ts';
import { findFile } from '../../common/files/atomic-file.ts';
import { makeFolder } from '../../common/files/make-folder.ts';
import { KubeApiError } from '../../common/kube/kube-client.ts';
import type { KubeObject } from '../../common/kube/kube-object.ts';
import { readRevision } from '../datastore/sqlite/changes.ts';
import type { Connection } from '../datastore/sqlite/connection.ts';
import { schemaVersion } from '../datastore/sqlite/migrations.ts';
import { lockForServer } from '../datastore/sqlite/server-lock.ts';
import { readSnapshot, type WriteKind } from '../datastore/sqlite/snapshot.ts';
import type { Tables } from '../datastore/sqlite/table-rows.ts';
import { clientFor } from '../publication/config-map.ts';
import { ClaimedSecret, ReplacedError, type SecretApi, type SecretData } from './claimed-secret.ts';
import { fillFolder, folderIdOf, isSourceOf } from './data-folder.ts';
import type { StateConfig } from './state-config.ts';
import {
  checkSpace,
  maxSecretBytes,
  pack,
  unpack,
  type StateSource,
  type StoredState,
} from './state-format.ts';
import { findTraffic, packTraffic, trafficTables } from './stored-traffic.ts';

interface StateHost {
  readonly env: Environment;
  readonly clock: Clock;
  readonly version: string;
  readonly kubeClient?: SecretApi | undefined;
}

/** Copies between the data folder and the two Secrets. Methods throw STORAGE_UNAVAILABLE if the API server fails. */
export class StateSecrets {
  readonly #config: StateConfig;
  readonly #host: StateHost;
  readonly #api: SecretApi;
  readonly #holder: string;
  readonly #state: ClaimedSecret;
  readonly #traffic: ClaimedSecret;
  #written: Buffer | undefined;

  constructor(config: StateConfig, host: StateHost) {
    const { namespace, name } = config;
    this.#config = config;
    this.#host = host;
    this.#api = host.kubeClient ?? clientFor(config.kubeconfig_path, host, timeoutMs);
    this.#holder = `${host.env['POD_NAME'] ?? 'server'}/${randomUUID()}`;
    this.#state = new ClaimedSecret(this.#api, namespace, name, this.#holder);
    this.#traffic = new ClaimedSecret(this.#api, namespace, `${name}-traffic`, this.#holder);
  }

  get label(): string {
    return this.#state.label;
  }

  /** The size of the essential state that was last written. */
  get stateBytes(): number {
    return this.#written?.length ?? 0;
  }

  async isFilled(): Promise<boolean> {
    return (await this.#state.read())['state'] !== undefined;
  }

  /** Ends the writes of every other server. Throws ReplacedError in a pod that Kubernetes has given up. */
  async claim(): Promise<readonly [state: SecretData, traffic: SecretData]> {
    await this.#checkOwnPod();
    return [await this.#state.claim(), await this.#traffic.claim().catch(() => ({}))];
  }

  /**
   * Fills the data folder, unless the Secret is empty or was written from it. Returns the files that it put aside, or
   * undefined if it changed nothing. Throws FAILED_PRECONDITION while a server uses the folder.
   */
  async load(how: 'claim' | 'read'): Promise<readonly string[] | undefined> {
    makeFolder(dirname(this.#config.databasePath), 0o750);
    const lock = lockForServer(this.#config.databasePath);
    try {
      if (how === 'claim') return this.#fill(...(await this.claim()));
      return this.#fill(await this.#state.read(), await this.#traffic.read().catch(() => ({})));
    } finally {
      lock.release();
    }
  }

  /** Writes the state as the connection sees it at the time of the call. Throws RESOURCE_EXHAUSTED and ReplacedError. */
  async save(connection: Connection, kind: WriteKind): Promise<void> {
    const { keysPath } = this.#config;
    const { essential: tables, derived: derivedTables } = readSnapshot(connection);
    const keys = keysPath && findFile(keysPath)?.toString();
    // A volume that vanishes under the server must not take the only other copy of the keys with it.
    if (keysPath !== undefined && keys === undefined)
      throw new SpiffeError(
        'STORAGE_UNAVAILABLE',
        `${keysPath} is missing: restart the server, or put that file back`,
      );
    const state = pack({ schema: schemaVersion, keys, tables } satisfies StoredState);
    checkSpace(this.label, kind, this.stateBytes, state.length);
    // The entries give way first, because any namespace can add to them.
    const derived = [derivedTables, { agents: derivedTables['agents'] }]
      .values()
      .map(pack)
      .find(({ length }) => state.length + length <= maxSecretBytes);
    const source = { folder: folderIdOf(this.#config), revision: readRevision(connection) };
    await this.#state.write({
      state,
      source: pack(source satisfies StateSource),
      derived,
    });
    this.#written = state;
  }

  /** Proves that this server may write, and returns whether the Secret still holds what it last wrote. */
  async isIntact(): Promise<boolean> {
    const { state } = await this.#state.write({});
    return this.#written !== undefined && state?.equals(this.#written) === true;
  }

  async saveTraffic(connection: Connection, isLast: boolean): Promise<void> {
    const nowMs = Math.floor(this.#host.clock.now());
    const traffic = packTraffic(connection, nowMs, isLast ? this.#holder : undefined);
    await this.#traffic.write({ traffic });
  }

  #fill({ state, source, derived, holder }: SecretData, { traffic }: SecretData) {
    this.#written = state;
    if (state === undefined) return undefined;
    const from = unpack(this.label, source ?? Buffer.of()) as StateSource;
    if (isSourceOf(this.#config, from)) return undefined;
    const nowMs = Math.floor(this.#host.clock.now());
    const stored = unpack(this.label, state) as StoredState;
    const more = derived === undefined ? [] : [unpack(this.label, derived) as Tables];
    const observed = findTraffic(traffic);
    if (observed?.schema === stored.schema)
      more.push(...trafficTables(observed, holder?.toString() ?? '', nowMs));
    const by = { codeVersion: this.#host.version, nowMs };
    return fillFolder(this.#config, { ...stored, revision: from.revision, more }, by);
  }

  /** A node that returns may restart the old server before it learns that its pod was evicted. */
  async #checkOwnPod(): Promise<void> {
    const { POD_NAME: name, POD_UID: uid } = this.#host.env;
    if (name === undefined || uid === undefined) return;
    const path = `/api/v1/namespaces/${this.#config.namespace}/pods/${name}`;
    const pod = (await this.#api.get(path, new AbortController().signal).catch((error: unknown) => {
      if (error instanceof KubeApiError && error.status === 404) return undefined;
      throw new SpiffeError(
        'STORAGE_UNAVAILABLE',
        `unable to get pod ${name}: ${messageOf(error)}`,
      );
    })) as KubeObject | undefined;
    if (pod?.metadata.uid !== uid || pod.metadata.deletionTimestamp !== undefined)
      throw new ReplacedError(`its pod ${name} was deleted`);
  }
}

/** Other writes wait for a call to the API server, and so does a shutdown. */
const timeoutMs = 4_000;
