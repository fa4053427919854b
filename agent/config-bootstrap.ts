import { errnoText } from '../common/errors/errno-text.ts';
import { parseDuration } from '../common/config/duration.ts';
import { messageOf } from '../common/errors/spiffe-error.ts';
import { readSavedFile } from '../common/files/saved-file.ts';
import { Secret } from '../common/secret/secret.ts';
import { tokenIn } from './attestor/join-token-source.ts';
import type { TrustBundleFormat, TrustBundleSource } from './attestor/trust-bundle-source.ts';
import { socketPathOf, unixPathOf } from '../common/text/unix-address.ts';
import type { AgentBlock } from './config-schema.ts';
import type { RebootstrapPolicy } from './svid/rebootstrap.ts';

/** The settings with which an agent obtains its first SVID: the trust bundle source and the credential. */
export interface Bootstrap {
  readonly trustBundle: TrustBundleSource;
  readonly rebootstrap: RebootstrapPolicy;
  readonly joinToken: Secret<string> | undefined;
  readonly joinTokenFile?: string;
}

/** Records a configuration error unless the condition holds. */
export type Check = (isGood: boolean, key: string, message: string) => void;

/** Resolves the mutually exclusive bootstrap keys. */
export function resolveBootstrap(agent: AgentBlock, check: Check): Bootstrap {
  return {
    trustBundle: resolveTrustBundle(agent, check),
    rebootstrap: resolveRebootstrap(agent, check),
    joinToken: resolveJoinToken(agent, check),
    ...(agent.join_token_file && { joinTokenFile: agent.join_token_file }),
  };
}

function resolveTrustBundle(agent: AgentBlock, check: Check): TrustBundleSource {
  const sources = {
    trust_bundle_spiffe_workload_api: agent.trust_bundle_spiffe_workload_api,
    trust_bundle_url: agent.trust_bundle_url,
    trust_bundle_path: agent.trust_bundle_path,
    insecure_bootstrap: agent.insecure_bootstrap,
  };
  const given = Object.entries(sources).flatMap(([key, value]) => (value ? [key] : []));
  check(
    given.length > 0,
    'trust_bundle_path',
    'trust_bundle_path, trust_bundle_url, or trust_bundle_spiffe_workload_api must be configured unless insecure_bootstrap is set',
  );
  const [first = 'trust_bundle_path', ...others] = given;
  check(others.length === 0, first, `only one of ${given.join(', ')} can be specified`);
  const format = agent.trust_bundle_format ?? 'pem';
  const isKnown = format === 'pem' || format === 'spiffe';
  check(isKnown, 'trust_bundle_format', 'must be "pem" or "spiffe"');
  checkUnixSocket(agent, check);
  if (!isKnown || agent.insecure_bootstrap === true) return { kind: 'insecure' };
  const { trust_bundle_spiffe_workload_api: address = '', trust_bundle_url: url = '' } = agent;
  if (address !== '') return resolveWorkloadApi(address, check);
  if (url !== '') {
    return resolveUrl(url, socketOf(agent, 'trust_bundle_unix_socket', check), format, check);
  }
  return { kind: 'file', path: agent.trust_bundle_path ?? '', format };
}

function checkUnixSocket(agent: AgentBlock, check: Check): void {
  const key = 'trust_bundle_unix_socket';
  if (!agent[key]) return;
  const others = 'cannot be combined with trust_bundle_spiffe_workload_api';
  check(!agent.trust_bundle_spiffe_workload_api, key, others);
  check(Boolean(agent.trust_bundle_url), key, 'needs a trust_bundle_url');
}

function resolveWorkloadApi(address: string, check: Check): TrustBundleSource {
  try {
    unixPathOf(address);
  } catch (error) {
    check(false, 'trust_bundle_spiffe_workload_api', messageOf(error));
  }
  return { kind: 'workload_api', address };
}

/**
 * Resolves `trust_bundle_url`. A program behind a Unix socket is trusted without TLS, and receives
 * details of the attempt.
 */
function resolveUrl(
  url: string,
  socketPath: string,
  format: TrustBundleFormat,
  check: Check,
): TrustBundleSource {
  const key = 'trust_bundle_url';
  const parsed = URL.parse(url);
  if (socketPath === '') {
    check(parsed?.protocol === 'https:', key, 'must start with https://');
    return { kind: 'url', url, format };
  }
  const isHttp = parsed?.protocol === 'http:';
  check(isHttp, key, 'must start with http:// when used with trust_bundle_unix_socket');
  for (const prefix of ['spiffe-', 'spire-']) {
    const names = [...(parsed?.searchParams.keys() ?? [])];
    const isFree = !names.some((name) => name.startsWith(prefix));
    check(isFree, key, `query params can not start with ${prefix}`);
  }
  return { kind: 'unix_url', url, socketPath, format };
}

function resolveRebootstrap(agent: AgentBlock, check: Check): RebootstrapPolicy {
  const mode = agent.rebootstrap_mode ?? 'never';
  const isKnown = mode === 'never' || mode === 'auto' || mode === 'always';
  check(isKnown, 'rebootstrap_mode', 'must be "never", "auto" or "always"');
  check(
    mode === 'never' || agent.insecure_bootstrap !== true,
    'rebootstrap_mode',
    'cannot be combined with insecure_bootstrap',
  );
  return {
    mode: isKnown ? mode : 'never',
    delayMs: duration(agent.rebootstrap_delay, 'rebootstrap_delay', check) ?? hourMs / 6,
  };
}

function resolveJoinToken(agent: AgentBlock, check: Check): Secret<string> | undefined {
  const { join_token: token, join_token_file: path } = agent;
  if (!path) return token ? new Secret(tokenIn(token)) : undefined;
  check(!token, 'join_token_file', 'only one of join_token and join_token_file can be specified');
  try {
    const written = tokenIn(readSavedFile(path).toString());
    check(written !== '', 'join_token_file', `file ${JSON.stringify(path)} is empty`);
    return new Secret(written);
  } catch (error) {
    check(
      false,
      'join_token_file',
      `${path} cannot be read: ${errnoText(error) ?? messageOf(error)}`,
    );
    return undefined;
  }
}

/**
 * Returns the socket path of a key, which may also be written as an address. Returns '' if the key
 * is unset.
 */
export function socketOf(
  agent: AgentBlock,
  key: 'socket_path' | 'admin_socket_path' | 'trust_bundle_unix_socket',
  check: Check,
): string {
  const text = agent[key] ?? '';
  try {
    return socketPathOf(text);
  } catch (error) {
    check(false, key, messageOf(error));
    return text;
  }
}

function duration(text: string | undefined, key: string, check: Check): number | undefined {
  if (text === undefined || text === '') return undefined;
  try {
    const ms = parseDuration(text);
    check(ms >= 0, key, `must be at least 0s, not ${text}`);
    return ms;
  } catch (error) {
    check(false, key, messageOf(error));
    return undefined;
  }
}

const hourMs = 3_600_000;
