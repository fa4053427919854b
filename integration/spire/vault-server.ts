import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { join } from 'node:path';
import { createKubePki } from '../../testkit/kubernetes/kube-pki.ts';
import { freePort } from '../../testkit/network/free-port.ts';
import { eventually } from '../harness/poll.ts';
import { projectRoot, type Workspace } from '../harness/workspace.ts';

const binary = execFileSync('bash', [join(projectRoot, 'scripts/setup-vault.sh')], {
  encoding: 'utf8',
  stdio: ['ignore', 'pipe', 'inherit'],
}).trim();

export interface Vault {
  readonly address: string;
  /** A listener without TLS on a Unix socket. */
  readonly socketPath: string;
  /** A listener that requires a client certificate, and whose own is for `vault.test`. */
  readonly strictAddress: string;
  readonly rootToken: string;
  readonly caPath: string;
  readonly clientCertPath: string;
  readonly clientKeyPath: string;
  /** Calls Vault's API as root. */
  readonly call: (method: string, path: string, body?: object) => Promise<Record<string, unknown>>;
}

/** Runs an empty Vault until the workspace is disposed. */
export async function startVault(workspace: Workspace): Promise<Vault> {
  const pki = await createKubePki();
  const own = await pki.issue(['127.0.0.1']);
  const client = await pki.issue(['client.test'], { commonName: 'client' });
  const put = (name: string, text: string) => {
    writeFileSync(workspace.path(name), text);
    return workspace.path(name);
  };
  const caPath = put('vault-ca.pem', pki.caPem);
  const listener = {
    address: `127.0.0.1:${await freePort()}`,
    tls_cert_file: put('vault.pem', own.certPem),
    tls_key_file: put('vault.key', own.keyPem),
  };
  const named = await pki.issue(['vault.test']);
  const strict = {
    address: `127.0.0.1:${await freePort()}`,
    tls_cert_file: put('named.pem', named.certPem),
    tls_key_file: put('named.key', named.keyPem),
    tls_require_and_verify_client_cert: true,
    tls_client_ca_file: caPath,
  };
  const socketPath = workspace.path('vault.sock');
  const config = {
    storage: { inmem: {} },
    listener: [{ tcp: listener }, { tcp: strict }, { unix: { address: socketPath } }],
    disable_mlock: true,
    disable_clustering: true,
  };
  // Without the variable, a library in Vault may start a D-Bus daemon that outlives it.
  const env = { DBUS_SESSION_BUS_ADDRESS: 'disabled:' };
  workspace.start(
    'vault',
    [binary, 'server', '-config', put('vault.json', JSON.stringify(config))],
    env,
  );
  const address = `https://${listener.address}`;
  let token = '';
  const call: Vault['call'] = (method, path, body) =>
    callApi(`${address}/v1/${path}`, method, token, caPath, body);
  await eventually('Vault listens', () => call('GET', 'sys/init'));
  const created = await call('PUT', 'sys/init', { secret_shares: 1, secret_threshold: 1 });
  token = String(created['root_token']);
  await call('PUT', 'sys/unseal', { key: String(created['keys']) });
  await eventually('Vault is active', () => call('GET', 'sys/mounts'));
  return {
    address,
    socketPath,
    strictAddress: `https://${strict.address}`,
    rootToken: token,
    caPath,
    clientCertPath: put('client.pem', client.certPem),
    clientKeyPath: put('client.key', client.keyPem),
    call,
  };
}

function callApi(
  url: string,
  method: string,
  token: string,
  caPath: string,
  body: object = {},
): Promise<Record<string, unknown>> {
  const { promise, resolve, reject } = Promise.withResolvers<Record<string, unknown>>();
  const headers = { 'x-vault-token': token };
  request(url, { method, headers, ca: readFileSync(caPath) }, (response) => {
    let text = '';
    response.on('data', (chunk: Buffer) => (text += chunk.toString()));
    response.on('end', () => {
      if ((response.statusCode ?? 500) < 300) resolve(JSON.parse(text || '{}') as never);
      else reject(new Error(`${method} ${url}: ${text}`));
    });
  })
    .on('error', reject)
    .end(method === 'GET' ? undefined : JSON.stringify(body));
  return promise;
}
