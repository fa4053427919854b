// server/vault is the Vault client that the upstream authority and the key manager share: settings, login and HTTP.
// Errors never quote a token or a response body that is not JSON.
import { z } from 'zod';
import type { Environment } from '../../common/config/expand-env.ts';
import { messageOf, SpiffeError } from '../../common/errors/spiffe-error.ts';

const text = () => z.string().default('');

const tokenAuth = z.strictObject({ token: text() });
const certAuth = z.strictObject({
  cert_auth_mount_point: text(),
  cert_auth_role_name: text(),
  client_cert_path: text(),
  client_key_path: text(),
});
const appRoleAuth = z.strictObject({
  approle_auth_mount_point: text(),
  approle_id: text(),
  approle_secret_id: text(),
});
const k8sAuth = z.strictObject({
  k8s_auth_mount_point: text(),
  k8s_auth_role_name: z.string().min(1),
  token_path: z.string().min(1),
});

/** SPIRE's keys for the connection and the login. Each plugin adds its own with `safeExtend`. */
export const vaultAccessConfig = z
  .strictObject({
    vault_addr: text(),
    namespace: text(),
    ca_cert_path: text(),
    insecure_skip_verify: z.boolean().default(false),
    token_auth: tokenAuth.optional(),
    cert_auth: certAuth.optional(),
    approle_auth: appRoleAuth.optional(),
    k8s_auth: k8sAuth.optional(),
  })
  .superRefine((config, context) => {
    const methods = [
      config.token_auth,
      config.cert_auth,
      config.approle_auth,
      config.k8s_auth,
    ].filter((method) => method !== undefined);
    if (methods.length === 1) return;
    const message = 'expected exactly one of token_auth, cert_auth, approle_auth and k8s_auth';
    context.addIssue({ code: 'custom', message });
  });

type VaultConfig = z.output<typeof vaultAccessConfig>;

/** The Vault authentication method. Files are read at each login. */
type Login =
  | { readonly kind: 'token'; readonly token: string }
  | { readonly kind: 'cert'; readonly mount: string; readonly role: string }
  | {
      readonly kind: 'approle';
      readonly mount: string;
      readonly roleId: string;
      readonly secretId: string;
    }
  | {
      readonly kind: 'k8s';
      readonly mount: string;
      readonly role: string;
      readonly tokenPath: string;
    };

/** Vault's address and the settings to connect and log in. */
export interface VaultAccess {
  readonly address: URL;
  /** The Unix socket of a `unix://` address, or empty. */
  readonly socketPath: string;
  readonly namespace: string;
  /** The first of these three that is not empty has Vault's CAs: a file, PEM text, or a folder of files. */
  readonly caCertPath: string;
  readonly caPem: string;
  readonly caFolder: string;
  /** The name in Vault's certificate, if it is not the address's host. */
  readonly serverName: string;
  readonly verifies: boolean;
  readonly clientCertPath: string;
  readonly clientKeyPath: string;
  readonly login: Login;
}

/** Like `resolveAccess`, but throws CONFIG_INVALID with the name of the plugin. */
export function accessOf(plugin: string, config: VaultConfig, env: Environment): VaultAccess {
  try {
    return resolveAccess(config, env);
  } catch (cause) {
    throw new SpiffeError('CONFIG_INVALID', `${plugin}: ${messageOf(cause)}`, { cause });
  }
}

/**
 * Resolves the settings. As in SPIRE 1.15, an environment variable overrides the file, even if it is empty. Throws
 * TypeError.
 */
export function resolveAccess(config: VaultConfig, env: Environment): VaultAccess {
  const given = (name: string, fallback = '') => env[name] ?? fallback;
  const cert = config.cert_auth;
  const clientCertPath = given('VAULT_CLIENT_CERT', cert?.client_cert_path);
  const clientKeyPath = given('VAULT_CLIENT_KEY', cert?.client_key_path);
  const hasClientCert = clientCertPath !== '' && clientKeyPath !== '';
  if (cert !== undefined && !hasClientCert) {
    throw new TypeError('cert_auth: both client_cert_path and client_key_path are required');
  }
  const address = given('VAULT_AGENT_ADDR') || given('VAULT_ADDR', config.vault_addr);
  return {
    ...addressOf(address || 'https://127.0.0.1:8200'),
    namespace: given('VAULT_NAMESPACE', config.namespace),
    caCertPath: given('VAULT_CACERT', config.ca_cert_path),
    caPem: given('VAULT_CACERT_BYTES'),
    caFolder: given('VAULT_CAPATH'),
    serverName: given('VAULT_TLS_SERVER_NAME'),
    verifies: !config.insecure_skip_verify,
    clientCertPath: hasClientCert ? clientCertPath : '',
    clientKeyPath: hasClientCert ? clientKeyPath : '',
    login: loginOf(config, given),
  };
}

function loginOf(config: VaultConfig, given: (name: string, fallback: string) => string): Login {
  const { token_auth: token, cert_auth: cert, approle_auth: appRole, k8s_auth: k8s } = config;
  if (token !== undefined) {
    const value = given('VAULT_TOKEN', token.token);
    if (value === '') throw new TypeError('token_auth: token is empty');
    return { kind: 'token', token: value };
  }
  if (cert !== undefined) {
    const mount = mountOf(cert.cert_auth_mount_point, 'cert');
    return { kind: 'cert', mount, role: cert.cert_auth_role_name };
  }
  if (appRole !== undefined) {
    return {
      kind: 'approle',
      mount: mountOf(appRole.approle_auth_mount_point, 'approle'),
      roleId: given('VAULT_APPROLE_ID', appRole.approle_id),
      secretId: given('VAULT_APPROLE_SECRET_ID', appRole.approle_secret_id),
    };
  }
  // The schema guarantees that exactly one method is set.
  const {
    k8s_auth_mount_point: mount,
    k8s_auth_role_name: role,
    token_path: tokenPath,
  } = k8s as NonNullable<typeof k8s>;
  return { kind: 'k8s', mount: mountOf(mount, 'kubernetes'), role, tokenPath };
}

/** Returns a mount path without outer slashes, or `fallback` if it is empty. */
export function mountOf(mount: string, fallback: string): string {
  return mount.replace(/^\/+|\/+$/g, '') || fallback;
}

function addressOf(given: string): Pick<VaultAccess, 'address' | 'socketPath'> {
  const socketPath = /^unix:\/\/(.+)/.exec(given)?.[1];
  if (socketPath !== undefined) return { address: new URL('http://localhost'), socketPath };
  const address = URL.parse(given);
  if (address?.protocol === 'https:' || address?.protocol === 'http:') {
    return { address, socketPath: '' };
  }
  throw new TypeError(`vault_addr ${JSON.stringify(given)} is not an http, https or unix URL`);
}
