import type { KubeConfig } from '@kubernetes/client-node';
import { createHash } from 'node:crypto';
import type { Agent as HttpsAgent, RequestOptions } from 'node:https';
import { dirname, resolve } from 'node:path';
import { systemClock, type Clock } from '../clock/clock.ts';
import { errnoText } from '../errors/errno-text.ts';
import { messageOf } from '../errors/spiffe-error.ts';
import { readSavedFile } from '../files/saved-file.ts';
import { Secret } from '../secret/secret.ts';
import { isJsonObject } from '../text/json-object.ts';
import { systemRoots } from '../x509/system-roots.ts';
import {
  clientConfigError,
  type ClusterAccess,
  type FindClusterAccess,
  type ServerTrust,
} from './cluster-access.ts';
import type * as Client from './client-library.ts';
import { ExecPlugin, type IssuedCredential } from './exec-plugin.ts';
import { parseKubeConfig, type KubeConfigFile } from './kube-config-file.ts';

/**
 * Returns access as a kubeconfig file describes it: certificates, tokens, exec plugins and proxies.
 * The large Kubernetes client library is loaded only on first use.
 */
export function kubeConfigAccess(
  path: string,
  clock: Pick<Clock, 'now'> = systemClock,
): FindClusterAccess {
  let source: KubeConfigSource | undefined;
  return async () => {
    const [client, yaml] = await Promise.all([import('./client-library.ts'), import('yaml')]);
    try {
      const text = readSavedFile(path).toString();
      if (source?.text !== text) {
        source = new KubeConfigSource(text, parseKubeConfig(text, yaml), dirname(path), client);
      }
      return await source.access(clock.now());
    } catch (error) {
      // Keep only system errors as causes. Others may quote the file, and logs include causes.
      const cause = errnoText(error) === undefined ? undefined : error;
      const [reason = ''] = messageOf(error).split('\n', 1);
      throw clientConfigError(`${JSON.stringify(path)}: ${reason}`, cause);
    }
  };
}

interface CachedConfig {
  readonly config: KubeConfig;
  /** The client certificate from the exec plugin. */
  readonly certPem: string | undefined;
  /** A hash of the CA, client certificate and key that `config` was created with. */
  readonly key: string;
}

/**
 * One version of the file. The client library creates the connections; the credentials are resolved
 * here on each call.
 */
class KubeConfigSource {
  readonly text: string;
  readonly #file: KubeConfigFile;
  readonly #folder: string;
  readonly #client: typeof Client;
  readonly #plugin: ExecPlugin | undefined;
  #cached: CachedConfig | undefined;

  constructor(text: string, file: KubeConfigFile, folder: string, client: typeof Client) {
    this.text = text;
    this.#file = file;
    this.#folder = folder;
    this.#client = client;
    const { exec } = file.user;
    if (isJsonObject(exec)) this.#plugin = new ExecPlugin({ exec, cluster: file.cluster, folder });
  }

  async access(nowMs: number): Promise<ClusterAccess> {
    const issued = await this.#plugin?.credential(nowMs);
    const options = await this.#options(issued);
    const token = this.#findToken() ?? issued?.token?.reveal();
    const { server, 'insecure-skip-tls-verify': isUnverified } = this.#file.cluster;
    return {
      server: new URL(String(server)),
      agent: options.agent as HttpsAgent,
      trust: isUnverified === true ? 'none' : trustOf(this.#file.cluster, options),
      headers: new Secret({
        ...stringHeaders(options.headers),
        ...(typeof options.auth === 'string' && basicHeader(options.auth)),
        ...(token !== undefined && { authorization: `Bearer ${token}` }),
      }),
      ...(issued !== undefined && { refused: () => this.#plugin?.forget(issued) }),
    };
  }

  /**
   * Returns the bearer token. A token file takes precedence over an inline token and is read on
   * each call, because it may be rotated.
   */
  #findToken(): string | undefined {
    const { token, tokenFile, 'token-file': otherName } = this.#file.user;
    const path = tokenFile ?? otherName;
    if (typeof path === 'string' && path !== '') {
      const text = readSavedFile(resolve(this.#folder, path)).toString().trim();
      if (text === '') throw new Error(`the token file ${JSON.stringify(path)} is empty`);
      return text;
    }
    return typeof token === 'string' && token.trim() !== '' ? token.trim() : undefined;
  }

  /**
   * Returns the request options. Connections are reused until a certificate from the file or the
   * plugin changes.
   */
  async #options(issued: IssuedCredential | undefined): Promise<RequestOptions> {
    const certPem = issued?.certificate?.certPem;
    const cached = this.#cached?.certPem === certPem ? this.#cached : undefined;
    if (cached !== undefined) {
      const options = await optionsOf(cached.config);
      if (keyOf(options) === cached.key) return options;
    }
    const config = this.#configFor(issued);
    const options = await optionsOf(config);
    this.#cached = { certPem, config, key: keyOf(options) };
    return options;
  }

  #configFor(issued: IssuedCredential | undefined): KubeConfig {
    // Tokens are resolved on each call instead.
    const noSecrets = { token: undefined, tokenFile: undefined, 'token-file': undefined };
    const user = { ...this.#file.user, ...noSecrets, exec: undefined };
    const own = issued?.certificate;
    const certificate = own !== undefined && {
      'client-certificate': undefined,
      'client-key': undefined,
      'client-certificate-data': Buffer.from(own.certPem).toString('base64'),
      'client-key-data': Buffer.from(own.keyPem.reveal()).toString('base64'),
    };
    const { cluster } = this.#file;
    const ca = !hasCa(cluster) && {
      'certificate-authority-data': Buffer.from(systemRoots().join('')).toString('base64'),
    };
    const config = new this.#client.KubeConfig();
    const name = 'current';
    config.loadFromString(
      JSON.stringify({
        'current-context': name,
        contexts: [{ name, context: { cluster: name, user: name } }],
        clusters: [{ name, cluster: { ...cluster, ...ca } }],
        users: [{ name, user: { ...user, ...certificate } }],
      }),
    );
    config.makePathsAbsolute(this.#folder);
    return config;
  }
}

async function optionsOf(config: KubeConfig): Promise<RequestOptions> {
  const options: RequestOptions = {};
  await config.applyToHTTPSOptions(options);
  // The library has no option for this.
  Object.assign(options.agent ?? {}, { keepAlive: true });
  return options;
}

function keyOf({ ca, cert, key }: RequestOptions): string {
  const hash = createHash('sha256');
  for (const part of [ca, cert, key]) hash.update('\0').update(Buffer.isBuffer(part) ? part : '');
  return hash.digest('hex');
}

/**
 * Returns how the server is verified. Plaintext HTTP is accepted only if the file disables
 * verification.
 */
function trustOf(cluster: KubeConfigFile['cluster'], { ca }: RequestOptions): ServerTrust {
  if (!/^https:/i.test(String(cluster['server']))) return 'none';
  return hasCa(cluster) && Buffer.isBuffer(ca) ? { caPem: ca.toString('utf8') } : 'system';
}

function hasCa(cluster: KubeConfigFile['cluster']): boolean {
  return (
    Boolean(cluster['certificate-authority']) || Boolean(cluster['certificate-authority-data'])
  );
}

function stringHeaders(headers: unknown): Record<string, string> {
  return Object.fromEntries(
    Object.entries(headers ?? {}).map(([name, value]) => [
      name.toLowerCase(),
      String(value).trim(),
    ]),
  );
}

function basicHeader(auth: string): Record<string, string> {
  return { authorization: `Basic ${Buffer.from(auth).toString('base64')}` };
}
