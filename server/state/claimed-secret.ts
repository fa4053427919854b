import { messageOf, SpiffeError } from '../../common/errors/spiffe-error.ts';
import { KubeApiError, type KubeClient } from '../../common/kube/kube-client.ts';
import type { Labels } from '../../common/kube/kube-object.ts';

export type SecretApi = Pick<KubeClient, 'get' | 'mergePatch' | 'apply'>;

/** The values of a Secret. `holder` identifies the process that may write it. */
export type SecretData = Readonly<Record<string, Buffer | undefined>>;

/** Gets the values of a Secret that has changed since this process wrote it. The write goes on unless it throws. */
type OnConflict = (found: SecretData, isHolder: boolean) => Promise<void>;

interface SecretObject {
  readonly metadata: { readonly resourceVersion: string; readonly annotations?: Labels };
  readonly data?: Readonly<Record<string, string>>;
}

/** Another server has claimed the Secret. */
export class ReplacedError extends SpiffeError {
  constructor(why: string) {
    super('STORAGE_UNAVAILABLE', `this server was replaced: ${why}`);
  }
}

/** The API server does not allow the call. */
export class ForbiddenError extends SpiffeError {}

/**
 * A Secret with one writer: the process that claimed it last. Each write names the version that it
 * replaces, so the API server refuses those of an earlier holder, and a delayed one of this holder.
 * Claims and writes create a missing Secret. Methods throw STORAGE_UNAVAILABLE.
 */
export class ClaimedSecret {
  readonly label: string;
  readonly #api: SecretApi;
  readonly #metadata: { readonly namespace: string; readonly name: string };
  readonly #path: string;
  readonly #holder: string;
  /** Undefined until this process has claimed the Secret. */
  #version: string | undefined;

  constructor(api: SecretApi, namespace: string, name: string, holder: string) {
    this.label = `the Secret ${namespace}/${name}`;
    this.#api = api;
    this.#metadata = { namespace, name };
    this.#path = `/api/v1/namespaces/${namespace}/secrets/${name}`;
    this.#holder = holder;
  }

  /** A missing Secret has no values. */
  read(): Promise<SecretData> {
    return this.#guard('read', async () => dataOf(await this.#find()));
  }

  readAnnotations(): Promise<Labels> {
    return this.#guard('read', async () => (await this.#find())?.metadata.annotations ?? {});
  }

  /** Becomes the holder, and sets the given values. Returns the values that the previous holder left. */
  claim(data: SecretData = {}): Promise<SecretData> {
    return this.#guard('claim', async () => {
      const before = await this.#findOrCreate();
      await this.#patch(data, before.metadata.resourceVersion);
      return dataOf(before);
    });
  }

  /**
   * Replaces the given values, and returns all. Without any, it only proves the claim. Throws
   * ReplacedError if the Secret has another holder or none, unless `onConflict` decides that.
   */
  write(data: SecretData, onConflict?: OnConflict): Promise<SecretData> {
    return this.#guard('write', async () => {
      try {
        if (this.#version !== undefined) return await this.#patch(data, this.#version);
      } catch (error) {
        if (!hasStatus(error, 409) && !hasStatus(error, 404)) throw error;
      }
      // A new label also changes the version, and a Secret that was created again has no holder.
      const current = await this.#findOrCreate();
      const found = dataOf(current);
      const isHolder = found['holder']?.toString() === this.#holder;
      if (onConflict !== undefined) await onConflict(found, isHolder);
      else if (!isHolder) throw this.replacedBy(found);
      return this.#patch(data, current.metadata.resourceVersion);
    });
  }

  /** Sets values without a claim. The holder finds them at its next write. */
  async notifyHolder(data: SecretData): Promise<void> {
    const patch = { data: encode(data) };
    await this.#guard('write', () => this.#api.mergePatch(this.#path, patch, neverAborted));
  }

  replacedBy(found: SecretData): ReplacedError {
    const holder = found['holder']?.toString() ?? 'another server';
    return new ReplacedError(`${holder} has claimed ${this.label}`);
  }

  async #find(): Promise<SecretObject | undefined> {
    try {
      return (await this.#api.get(this.#path, neverAborted)) as SecretObject;
    } catch (error) {
      if (hasStatus(error, 404)) return undefined;
      throw error;
    }
  }

  /** Creates by server-side apply, because only then can a role limit the right to certain names. */
  async #findOrCreate(): Promise<SecretObject> {
    const found = await this.#find();
    if (found !== undefined) return found;
    const metadata = {
      ...this.#metadata,
      labels: { 'app.kubernetes.io/part-of': 'sigil' },
      // Helm would otherwise delete it if an earlier revision has declared a Secret of this name.
      annotations: { 'helm.sh/resource-policy': 'keep' },
    };
    const empty = { apiVersion: 'v1', kind: 'Secret', type: 'Opaque', metadata };
    return (await this.#api.apply(this.#path, empty, 'sigil-server', neverAborted)) as SecretObject;
  }

  async #patch(values: SecretData, resourceVersion: string): Promise<SecretData> {
    const data = encode({ ...values, holder: Buffer.from(this.#holder) });
    const patch = { metadata: { resourceVersion }, data };
    const answer = (await this.#api.mergePatch(this.#path, patch, neverAborted)) as SecretObject;
    this.#version = answer.metadata.resourceVersion;
    return dataOf(answer);
  }

  async #guard<T>(verb: string, work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof KubeApiError)) throw error;
      // The API server and admission webhooks may quote the request, which holds private keys.
      const reason = messageOf(error).replaceAll(/[\w+/=]{64,}/g, '…');
      const message = `unable to ${verb} ${this.label}: ${reason}`;
      if (error.status === 403) throw new ForbiddenError('STORAGE_UNAVAILABLE', message);
      throw new SpiffeError('STORAGE_UNAVAILABLE', message);
    }
  }
}

function dataOf(secret: SecretObject | undefined): SecretData {
  return Object.fromEntries(
    Object.entries(secret?.data ?? {}).map(([key, value]) => [key, Buffer.from(value, 'base64')]),
  );
}

/** A merge patch removes the values that are null. */
function encode(values: SecretData): Record<string, string | null> {
  return Object.fromEntries(
    Object.entries(values).map(([key, value]) => [key, value?.toString('base64') ?? null]),
  );
}

function hasStatus(error: unknown, status: number): boolean {
  return error instanceof KubeApiError && error.status === status;
}

/** The last writes happen during shutdown. The client's deadline bounds each call. */
const neverAborted = new AbortController().signal;
