import { messageOf, SpiffeError } from '../../common/errors/spiffe-error.ts';
import { KubeApiError, type KubeClient } from '../../common/kube/kube-client.ts';

export type SecretApi = Pick<KubeClient, 'get' | 'mergePatch'>;

/** The values of a Secret. `holder` identifies the process that may write it. */
export type SecretData = Readonly<Record<string, Buffer | undefined>>;

interface SecretObject {
  readonly metadata: { readonly resourceVersion: string };
  readonly data?: Readonly<Record<string, string>>;
}

/** Another server has claimed the Secret. */
export class ReplacedError extends SpiffeError {
  constructor(why: string) {
    super('STORAGE_UNAVAILABLE', `this server was replaced: ${why}`);
  }
}

/**
 * A Secret with one writer: the process that claimed it last. Each write names the version that it replaces, so the
 * API server refuses those of an earlier holder, and a delayed one of this holder. Methods throw STORAGE_UNAVAILABLE.
 */
export class ClaimedSecret {
  readonly label: string;
  readonly #api: SecretApi;
  readonly #path: string;
  readonly #holder: string;
  #version = '';

  constructor(api: SecretApi, namespace: string, name: string, holder: string) {
    this.label = `the Secret ${namespace}/${name}`;
    this.#api = api;
    this.#path = `/api/v1/namespaces/${namespace}/secrets/${name}`;
    this.#holder = holder;
  }

  read(): Promise<SecretData> {
    return this.#guard('read', () => this.#get());
  }

  /** Becomes the holder. Returns the values that the previous holder left. */
  claim(): Promise<SecretData> {
    return this.#guard('claim', async () => {
      const before = await this.#get();
      await this.#patch({});
      return before;
    });
  }

  /** Replaces the given values, and returns all. Without any, it only proves the claim. Throws ReplacedError. */
  write(data: SecretData): Promise<SecretData> {
    return this.#guard('write', async () => {
      try {
        return await this.#patch(data);
      } catch (error) {
        if (!(error instanceof KubeApiError && error.status === 409)) throw error;
      }
      // A new label also changes the version, and a Secret that was created again has no holder.
      const stale = this.#version;
      const holder = (await this.#get())['holder']?.toString() ?? this.#holder;
      if (holder === this.#holder) return this.#patch(data);
      this.#version = stale;
      throw new ReplacedError(`${holder} has claimed ${this.label}`);
    });
  }

  async #get(): Promise<SecretData> {
    return this.#accept(await this.#api.get(this.#path, neverAborted));
  }

  async #patch(values: SecretData): Promise<SecretData> {
    const all: SecretData = { ...values, holder: Buffer.from(this.#holder) };
    const data = Object.fromEntries(
      Object.entries(all).map(([key, value]) => [key, value?.toString('base64') ?? null]),
    );
    const patch = { metadata: { resourceVersion: this.#version }, data };
    return this.#accept(await this.#api.mergePatch(this.#path, patch, neverAborted));
  }

  #accept(answer: unknown): SecretData {
    const { metadata, data = {} } = answer as SecretObject;
    this.#version = metadata.resourceVersion;
    return Object.fromEntries(
      Object.entries(data).map(([key, value]) => [key, Buffer.from(value, 'base64')]),
    );
  }

  async #guard(verb: string, work: () => Promise<SecretData>): Promise<SecretData> {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof KubeApiError)) throw error;
      // The API server and admission webhooks may quote the request, which holds private keys.
      const reason = messageOf(error).replaceAll(/[\w+/=]{64,}/g, '…');
      throw new SpiffeError('STORAGE_UNAVAILABLE', `unable to ${verb} ${this.label}: ${reason}`);
    }
  }
}

/** The last writes happen during shutdown. The client's deadline bounds each call. */
const neverAborted = new AbortController().signal;
