import { paginateListAliases, type KeySpec, type KMS } from '@aws-sdk/client-kms';
import { unlessNamed } from '../../../../common/attestation/cloud/aws.ts';
import { messageOf, SpiffeError } from '../../../../common/errors/spiffe-error.ts';
import type { KeyType } from '../../../../common/x509/keys.ts';
import type { HashName } from '../../../../common/x509/signature.ts';
import type { KeyIdentifier } from '../../../keyservice/key-identifier.ts';
import type { KeyService, KeyServiceHost, StoredKey } from '../../../keyservice/key-service.ts';
import { storedKeyOf } from '../../../keyservice/service-key-manager.ts';
import type { AwsKmsConfig } from './config.ts';
import type { KeyNames } from './key-names.ts';

interface KmsOptions {
  readonly kms: KMS;
  readonly config: AwsKmsConfig;
  readonly identifier: KeyIdentifier;
  readonly names: KeyNames;
  /** Returns the policy for a new key. */
  readonly policy: () => Promise<string | undefined>;
}

/** This server's keys in KMS. An alias finds a key at startup; after that it is addressed by its key ID. */
export class KmsKeys implements KeyService {
  readonly identifier: string;
  readonly #options: KmsOptions;
  readonly #host: Required<KeyServiceHost>;
  readonly #kms: KMS;
  readonly #call: { readonly abortSignal: AbortSignal };
  /** The keys of failed attempts. A retry uses the same key, because each key costs money. */
  readonly #attempts = new Map<string, string>();
  /** The key that was created last, which KMS may not show to every call yet. */
  #newest = '';

  constructor(options: KmsOptions, host: Required<KeyServiceHost>) {
    this.identifier = options.identifier.value;
    this.#options = options;
    this.#host = host;
    this.#kms = options.kms;
    this.#call = { abortSignal: host.signal };
  }

  async list(): Promise<readonly StoredKey[]> {
    const keys: StoredKey[] = [];
    const pages = paginateListAliases({ client: this.#kms, pageSize: 100 }, {}, this.#call);
    for await (const { Aliases = [] } of pages) {
      for (const { AliasName = '', TargetKeyId } of Aliases) {
        const id = this.#options.names.findId(AliasName);
        if (id !== undefined && TargetKeyId !== undefined)
          keys.push(await this.#read(id, TargetKeyId));
      }
    }
    return keys;
  }

  async create(id: string, type: KeyType, replaced: StoredKey | undefined): Promise<StoredKey> {
    const attempt = `${type} ${id}`;
    const target = await this.#findTarget(id);
    if (![undefined, replaced?.name, ...this.#attempts.values()].includes(target)) {
      throw this.#foreignAlias(id);
    }
    const name = this.#attempts.get(attempt) ?? (await this.#createKey(id, type));
    this.#attempts.set(attempt, name);
    this.#newest = name;
    const key = await this.#read(id, name);
    const alias = { AliasName: this.#options.names.aliasOf(id), TargetKeyId: name };
    const move = target === undefined ? 'createAlias' : 'updateAlias';
    await this.#whenVisible(name, () => this.#kms[move](alias, this.#call));
    this.#attempts.delete(attempt);
    return key;
  }

  async sign(key: StoredKey, digest: Buffer, hash: HashName, abortSignal: AbortSignal) {
    const scheme = key.type.startsWith('rsa-') ? 'RSASSA_PKCS1_V1_5' : 'ECDSA';
    const SigningAlgorithm = `${scheme}_${hashNames[hash]}` as const;
    const { Signature } = await this.#whenVisible(key.name, () =>
      this.#kms.sign(
        { KeyId: key.name, Message: digest, MessageType: 'DIGEST', SigningAlgorithm },
        { abortSignal },
      ),
    );
    return Signature ?? missing('Signature');
  }

  async delete({ name }: StoredKey): Promise<void> {
    await this.#kms
      .scheduleKeyDeletion({ KeyId: name, PendingWindowInDays: 7 }, this.#call)
      .catch(unlessNamed('NotFoundException'))
      // The key is already pending deletion.
      .catch(unlessNamed('KMSInvalidStateException'));
  }

  /** SPIRE servers of the trust domain delete a key whose alias or tags have not been written for two weeks. */
  async refresh({ id, name }: StoredKey): Promise<void> {
    const AliasName = this.#options.names.aliasOf(id);
    if ((await this.#findTarget(id)) !== name) throw this.#foreignAlias(id);
    await this.#kms.updateAlias({ AliasName, TargetKeyId: name }, this.#call);
    const Tags = this.#tagsOf(id, {});
    if (Tags !== undefined) await this.#kms.tagResource({ KeyId: name, Tags }, this.#call);
  }

  /** Repeats a call that does not find a new key, because KMS is eventually consistent. */
  async #whenVisible<T extends object>(name: string, call: () => Promise<T>): Promise<T> {
    for (const pauseMs of name === this.#newest ? visibilityPausesMs : []) {
      const answer = await call()
        .catch(unlessNamed('NotFoundException'))
        .catch(unlessNamed('KMSInvalidStateException'));
      if (answer !== undefined) return answer;
      await this.#host.clock.sleep(pauseMs, this.#host.signal);
    }
    return call();
  }

  #foreignAlias(id: string): SpiffeError {
    const rule = `${this.#options.names.aliasOf(id)} names another server's key: servers with different databases need different key identifiers`;
    return new SpiffeError('FAILED_PRECONDITION', rule);
  }

  async #createKey(id: string, type: KeyType): Promise<string> {
    const { config, identifier, names, policy } = this.#options;
    identifier.save();
    const request = {
      Description: names.descriptionOf(id),
      KeyUsage: 'SIGN_VERIFY' as const,
      KeySpec: keySpecs[type],
      Policy: await policy(),
      Tags: this.#tagsOf(id, config.key_tags),
    };
    const { KeyMetadata } = await this.#kms.createKey(request, this.#call);
    return KeyMetadata?.KeyId ?? missing('KeyId');
  }

  /** Fails for a disabled key, so that the operator can enable it before a new CA takes its alias. */
  async #read(id: string, name: string): Promise<StoredKey> {
    try {
      const { PublicKey } = await this.#whenVisible(name, () =>
        this.#kms.getPublicKey({ KeyId: name }, this.#call),
      );
      return storedKeyOf(id, name, Buffer.from(PublicKey ?? missing('PublicKey')));
    } catch (cause) {
      const text = `key ${name} of ${this.#options.names.aliasOf(id)}: ${messageOf(cause)}`;
      throw new SpiffeError('UNAVAILABLE', text, { cause });
    }
  }

  async #findTarget(id: string): Promise<string | undefined> {
    const found = await this.#kms
      .describeKey({ KeyId: this.#options.names.aliasOf(id) }, this.#call)
      .catch(unlessNamed('NotFoundException'));
    return found?.KeyMetadata?.KeyId;
  }

  /** Returns undefined for no tags, which then need no permission. */
  #tagsOf(id: string, own: Readonly<Record<string, string>>) {
    const { config, names } = this.#options;
    const isTagged = config.enable_tag_based_key_discovery;
    const tags = { ...own, ...(isTagged && names.discoveryTagsOf(id, this.#host.clock.now())) };
    const list = Object.entries(tags).map(([TagKey, TagValue]) => ({ TagKey, TagValue }));
    return list.length === 0 ? undefined : list;
  }
}

function missing(field: string): never {
  throw new SpiffeError('UNAVAILABLE', `unexpected response from KMS: ${field} is missing`);
}

const visibilityPausesMs = [250, 500, 1_000, 2_000, 4_000];
const hashNames = { sha256: 'SHA_256', sha384: 'SHA_384', sha512: 'SHA_512' } as const;
const keySpecs: Record<KeyType, KeySpec> = {
  'ec-p256': 'ECC_NIST_P256',
  'ec-p384': 'ECC_NIST_P384',
  'rsa-2048': 'RSA_2048',
  'rsa-4096': 'RSA_4096',
};
