import { createPublicKey, randomUUID } from 'node:crypto';
import { z } from 'zod';
import { SpiffeError } from '../../../../common/errors/spiffe-error.ts';
import { spkiOf, type KeyType } from '../../../../common/x509/keys.ts';
import type { HashName } from '../../../../common/x509/signature.ts';
import { uuidPattern, type KeyIdentifier } from '../../../keyservice/key-identifier.ts';
import type { KeyService, StoredKey } from '../../../keyservice/key-service.ts';
import { storedKeyOf } from '../../../keyservice/service-key-manager.ts';
import type { VaultSession } from '../../../vault/session.ts';
import type { VaultPool, VaultRequest } from '../../../vault/vault-http.ts';

interface TransitOptions {
  readonly session: VaultSession;
  readonly pool: VaultPool;
  readonly mount: string;
  readonly identifier: KeyIdentifier;
  readonly signal: AbortSignal;
}

/**
 * This server's keys in a transit engine, named IDENTIFIER-UUID-ID. Only version 1 of a key is used, so rotating it in
 * Vault does not change the CA.
 */
export class TransitKeys implements KeyService {
  readonly identifier: string;
  readonly #options: TransitOptions;
  /** The names of failed attempts. A retry uses the same name, so that it leaves no key behind. */
  readonly #attempts = new Map<string, string>();

  constructor(options: TransitOptions) {
    this.identifier = options.identifier.value;
    this.#options = options;
  }

  async list(): Promise<readonly StoredKey[]> {
    const prefix = `${this.#options.identifier.value}-`;
    const data = await this.#call('GET', 'keys?list=true');
    const found = [];
    for (const name of parse(keyList, data ?? { keys: [] }, 'the list of keys').keys) {
      const id = name.startsWith(prefix)
        ? afterPrefix.exec(name.slice(prefix.length))?.[1]
        : undefined;
      if (id === undefined) continue;
      // A server with the same identifier may have deleted the key since it was listed.
      const versions = await this.#call('GET', pathOf(name));
      if (versions) found.push(keyOf(id, name, versions));
    }
    return found.toSorted((a, b) => a.createdAtMs - b.createdAtMs).map(({ key }) => key);
  }

  async create(id: string, type: KeyType): Promise<StoredKey> {
    const { identifier } = this.#options;
    identifier.save();
    const attempt = `${type} ${id}`;
    const name = this.#attempts.get(attempt) ?? `${identifier.value}-${randomUUID()}-${id}`;
    this.#attempts.set(attempt, name);
    await this.#call('POST', pathOf(name), { type: transitTypes[type], exportable: false });
    const { key } = keyOf(id, name, await this.#call('GET', pathOf(name)));
    this.#attempts.delete(attempt);
    return key;
  }

  async sign(key: StoredKey, digest: Buffer, hash: HashName, signal: AbortSignal) {
    const { session, mount, pool } = this.#options;
    const path = `${mount}/sign/${encodeURIComponent(key.name)}/sha2-${hash.slice('sha'.length)}`;
    const body = {
      input: digest.toString('base64'),
      prehashed: true,
      key_version: 1,
      ...(key.type.startsWith('rsa-') && { signature_algorithm: 'pkcs1v15' }),
    };
    const { data } = await session.call({ method: 'POST', path, body, pool }, signal);
    const { signature } = parse(signed, data, 'the signature');
    return Buffer.from(signature.slice(signaturePrefix.length), 'base64');
  }

  async delete({ name }: StoredKey): Promise<void> {
    if (!(await this.#call('GET', pathOf(name)))) return;
    await this.#call('POST', `${pathOf(name)}/config`, { deletion_allowed: true });
    await this.#call('DELETE', pathOf(name));
  }

  async #call(method: VaultRequest['method'], path: string, body?: object) {
    const { session, mount, signal } = this.#options;
    const request = {
      method,
      path: `${mount}/${path}`,
      isOptional: method === 'GET',
      ...(body !== undefined && { body }),
    };
    return (await session.call(request, signal)).data;
  }
}

function keyOf(id: string, name: string, versions: unknown) {
  const first = parse(keyVersions, versions, `version 1 of key ${JSON.stringify(name)}`).keys[1];
  const key = storedKeyOf(id, name, spkiOf(createPublicKey(first.public_key)));
  return { key, createdAtMs: Date.parse(first.creation_time) };
}

function pathOf(name: string): string {
  return `keys/${encodeURIComponent(name)}`;
}

function parse<T>(schema: z.ZodType<T>, data: unknown, what: string): T {
  const result = schema.safeParse(data);
  if (result.success) return result.data;
  throw new SpiffeError('UNAVAILABLE', `unexpected response from Vault: ${what} is missing`);
}

const afterPrefix = new RegExp(`^${uuidPattern}-(.+)$`);
const signaturePrefix = 'vault:v1:';
const keyList = z.object({ keys: z.array(z.string()) });
const keyVersions = z.object({
  keys: z.object({ 1: z.object({ public_key: z.string(), creation_time: z.string() }) }),
});
const signed = z.object({ signature: z.string().startsWith(signaturePrefix) });
const transitTypes: Record<KeyType, string> = {
  'ec-p256': 'ecdsa-p256',
  'ec-p384': 'ecdsa-p384',
  'rsa-2048': 'rsa-2048',
  'rsa-4096': 'rsa-4096',
};
