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
 * Access as a kubeconfig file describes it: certificates, tokens, exec plugins, proxies. The
 * Kubernetes client is large, so only who has such a file pays for it.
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
      // Any other cause may quote what it read, and logs show causes.
      const cause = errnoText(error) === undefined ? undefined : error;
      const [reason = ''] = messageOf(error).split('\n', 1);
      throw clientConfigError(`${JSON.stringify(path)}: ${reason}`, cause);
    }
  };
}

interface Made {
  readonly config: KubeConfig;
  /** What a plugin gave. */
  readonly certPem: string | undefined;
  /** Of all certificates that it was made with. */
  readonly key: string;
}

/** One content of the file. The client library makes the connections; who we are is found here, for each call. */
class KubeConfigSource {
  readonly text: string;
  readonly #file: KubeConfigFile;
  readonly #folder: string;
  readonly #client: typeof Client;
  readonly #plugin: ExecPlugin | undefined;
  #made: Made | undefined;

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

  /** A file wins over a token beside it, and is read for each call: whoever writes it replaces it. */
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

  /** Connections are kept until a certificate that the file names, or a plugin gave, is another one. */
  async #options(issued: IssuedCredential | undefined): Promise<RequestOptions> {
    const certPem = issued?.certificate?.certPem;
    const kept = this.#made?.certPem === certPem ? this.#made : undefined;
    if (kept !== undefined) {
      const options = await optionsOf(kept.config);
      if (keyOf(options) === kept.key) return options;
    }
    const config = this.#configFor(issued);
    const options = await optionsOf(config);
    this.#made = { certPem, config, key: keyOf(options) };
    return options;
  }

  #configFor(issued: IssuedCredential | undefined): KubeConfig {
    // Found for each call.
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
  return options;
}

function keyOf({ ca, cert, key }: RequestOptions): string {
  const hash = createHash('sha256');
  for (const part of [ca, cert, key]) hash.update('\0').update(Buffer.isBuffer(part) ? part : '');
  return hash.digest('hex');
}

/** A server over plain HTTP is taken only from a file that says not to verify it. */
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
