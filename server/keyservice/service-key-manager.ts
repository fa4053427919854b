import { Backoff } from '../../common/clock/backoff.ts';
import { messageOf, SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { KeyManager, ManagedKey } from '../../common/keymanager/key-manager.ts';
import { checkKeyId } from '../../common/keymanager/managed-key.ts';
import { keyTypeOf, publicKeyFromSpki, type KeyType } from '../../common/x509/keys.ts';
import { hashFor } from '../../common/x509/signature.ts';
import type { KeyService, KeyServiceHost, StoredKey } from './key-service.ts';
import { ServiceSigner } from './service-signer.ts';

/** Reads this server's keys from the service. Throws UNAVAILABLE. */
export async function openServiceKeyManager(
  service: KeyService,
  host: Required<KeyServiceHost>,
): Promise<KeyManager> {
  const manager = new ServiceKeyManager(service, host);
  await manager.shared.reload();
  manager.startRefreshing();
  return manager;
}

/** Adds the type to a key that the service described. Throws KEY_INVALID. */
export function storedKeyOf(id: string, name: string, publicKeyDer: Uint8Array): StoredKey {
  const type = keyTypeOf(publicKeyFromSpki(publicKeyDer));
  if (type !== undefined) return { id, name, type, publicKeyDer };
  throw new SpiffeError('KEY_INVALID', `key ${JSON.stringify(name)} has an unsupported type`);
}

class ServiceKeyManager implements KeyManager {
  readonly shared: NonNullable<KeyManager['shared']>;
  readonly #service: KeyService;
  readonly #host: Required<KeyServiceHost>;
  readonly #signer: ServiceSigner;
  /** The newest key of each ID. Older ones are left alone, because another server may use them. */
  readonly #stored = new Map<string, StoredKey>();
  readonly #keys = new Map<string, ManagedKey>();
  #queue: Promise<unknown> = Promise.resolve();

  constructor(service: KeyService, host: Required<KeyServiceHost>) {
    this.#service = service;
    this.#host = host;
    this.#signer = new ServiceSigner(service, host);
    const reload = () => this.#enqueue(() => this.#load());
    this.shared = { identifier: service.identifier, reload };
  }

  startRefreshing(): void {
    if (this.#service.refresh !== undefined) this.#after(firstRefreshMs, () => this.#refreshAll());
  }

  async generateKey(id: string, type: KeyType): Promise<ManagedKey> {
    checkKeyId(id);
    return this.#enqueue(async () => {
      const old = this.#stored.get(id);
      const key = await this.#service.create(id, type, old).catch(failedTo(`create key "${id}"`));
      this.#host.log.info('Created a key in the key service', { key_id: id, name: key.name });
      if (old !== undefined) void this.#delete(old, new Backoff(deletionRetries));
      return this.#use(key);
    });
  }

  getKey(id: string): ManagedKey | undefined {
    return this.#keys.get(id);
  }

  getKeys(): readonly ManagedKey[] {
    return [...this.#keys.values()];
  }

  async #load(): Promise<void> {
    const stored = await this.#service.list().catch(failedTo('list the keys'));
    for (const key of stored) this.#use(key);
  }

  #use(key: StoredKey): ManagedKey {
    const { id, type, publicKeyDer } = key;
    const managed: ManagedKey = {
      id,
      type,
      publicKeyDer,
      sign: (data, hash = hashFor(type)) => this.#signer.sign(key, data, hash),
      keyPair() {
        throw new SpiffeError('UNIMPLEMENTED', `key "${id}" never leaves the key service`);
      },
    };
    this.#stored.set(id, key);
    this.#keys.set(id, managed);
    return managed;
  }

  async #delete(key: StoredKey, backoff: Backoff): Promise<void> {
    const fields = { key_id: key.id, name: key.name };
    try {
      await this.#service.delete(key);
      this.#host.log.info('Deleted a replaced key from the key service', fields);
    } catch (error) {
      this.#host.log.warn('Failed to delete a replaced key', { ...fields, error });
      this.#after(backoff.next(), () => this.#delete(key, backoff));
    }
  }

  async #refreshAll(): Promise<void> {
    for (const id of this.#keys.keys()) {
      // Queued, so that a refresh cannot undo a rotation.
      await this.#enqueue(async () => {
        const key = this.#stored.get(id);
        if (key !== undefined) await this.#service.refresh?.(key);
      }).catch((error: unknown) => {
        this.#host.log.warn('Failed to mark a key as in use', { key_id: id, error });
      });
    }
    this.#after(refreshEveryMs, () => this.#refreshAll());
  }

  /** Runs `work`, which must not reject, after a pause, unless the server stops first. */
  #after(ms: number, work: () => Promise<void>): void {
    const { clock, signal } = this.#host;
    void clock.sleep(ms, signal).then(work, () => undefined);
  }

  #enqueue<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#queue.then(work);
    this.#queue = result.catch(() => undefined);
    return result;
  }
}

function failedTo(action: string): (cause: unknown) => never {
  return (cause) => {
    if (cause instanceof SpiffeError && cause.code === 'STORAGE_FAILED') throw cause;
    const text = `failed to ${action} in the key service: ${messageOf(cause)}`;
    throw new SpiffeError('UNAVAILABLE', text, { cause });
  };
}

/** Soon, so that a server that restarts often still refreshes its keys. */
const firstRefreshMs = 60_000;
const refreshEveryMs = 6 * 3_600_000;
const deletionRetries = { initialMs: 10_000, maxMs: 3_600_000 };
