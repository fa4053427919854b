// Compares `envoy lint` with the peers that a real Envoy admits. Each case has its own spelling.
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { connect as connectTcp, type Socket } from 'node:net';
import { after, test } from 'node:test';
import { connect, createServer } from 'node:tls';
import { certificatesToPem, encodePem } from '../../../common/x509/pem.ts';
import { lintEnvoyConfig } from '../../../envoy/lint.ts';
import { envoyBinary } from '../../../testkit/envoy/envoy-binary.ts';
import { respell } from '../../../testkit/envoy/respell.ts';
import { freePort } from '../../../testkit/network/free-port.ts';
import { openssl } from '../../../testkit/pki/openssl.ts';
import { createTestCa } from '../../../testkit/pki/test-ca.ts';
import { startAgent } from '../../harness/agent.ts';
import { eventually, when } from '../../harness/poll.ts';
import { startServer } from '../../harness/server.ts';
import { Workspace } from '../../harness/workspace.ts';

const workspace = new Workspace();
after(() => workspace.dispose());
const readFile = (path: string) => readFileSync(path, 'utf8');
const [ownId, partner] = ['spiffe://demo.test/web', 'spiffe://partner.test'];
const rightId = `${partner}/buyer`;
const ca = await createTestCa({ trustDomain: 'partner.test' });
const roots = { filename: write('roots.pem', certificatesToPem([ca.rootDer])) };
const server = await startServer(workspace);
await server.cli('bundle', 'set', '-id', partner, '-path', roots.filename);
const agent = await startAgent(workspace, server);
await server.cli(
  ...`entry create -spiffeID ${ownId} -parentID ${agent.nodeId} -selector unix:uid:${process.getuid?.()} -federatesWith ${partner}`.split(
    ' ',
  ),
);

const selfSigned = openssl(
  `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout - -subj /CN=x -addext subjectAltName=URI:${rightId}`.split(
    ' ',
  ),
);
const peers = {
  none: {},
  'self-signed': { cert: selfSigned, key: selfSigned },
  expired: await issue(rightId, { fault: 'expired' }),
  wrong: await issue(`${rightId}-2`, { dnsNames: ['host.test'] }),
  capital: await issue(`${partner}/Buyer`),
  right: await issue(rightId, { dnsNames: ['host.test'] }),
};

/** The differences from a safe configuration. */
interface Change {
  readonly plainRoots?: boolean;
  readonly upstream?: boolean;
  readonly inFiles?: boolean;
  readonly nodeByFlags?: boolean;
  readonly bundle?: string;
  /** Sets the cluster's auto_san_validation, which only the HTTP router applies. */
  readonly byHost?: boolean;
  readonly tls?: object;
  readonly trust?: object;
  readonly validation?: object;
  readonly api?: object;
}

const sans = (matcher: object, san_type = 'URI') => ({
  match_typed_subject_alt_names: [{ san_type, matcher }],
});
const regex = (text: string) => ({ validation: sans({ safe_regex: { regex: text } }) });
const exact = sans({ exact: rightId });
const untrusted = { ...exact, trust_chain_verification: 'ACCEPT_UNTRUSTED' };
const pin = { verify_certificate_hash: [new X509Certificate(peers.right.cert).fingerprint256] };
const optional = { require_client_certificate: false };
const bySni = { sni: 'host.test', auto_sni_san_validation: true };
const extension = (name: string) => ({ '@type': `type.googleapis.com/envoy.extensions.${name}` });

/** A name, the change, and for an unsafe one its finding and a wrong peer that gets in. */
const cases: readonly (readonly [string, Change, string?, (keyof typeof peers)?])[] = [
  ["a partner's own bundle", {}],
  ['plain roots', { plainRoots: true }],
  ['an upstream', { upstream: true }],
  ['a narrow regex', regex('spiffe://partner[.]test/(buyer|seller)')],
  ['an untyped matcher', { validation: { match_subject_alt_names: [{ exact: rightId }] } }],
  [
    'an ignored untyped matcher',
    { validation: { ...exact, match_subject_alt_names: [{ prefix: 's' }] } },
  ],
  ['a pinned certificate', { trust: { validation_context: pin } }],
  ['a safe SDS file', secretFile('safe', exact)],
  ['an unsafe SDS file', secretFile('unsafe', untrusted), 'untrusted-accepted', 'self-signed'],
  [
    'no validation in an LDS file',
    { inFiles: true, trust: {}, tls: optional },
    'validation-missing',
    'none',
  ],
  [
    'no validation in a CDS file',
    { inFiles: true, trust: {}, upstream: true },
    'validation-missing',
    'self-signed',
  ],
  [
    'a null validation',
    { trust: { validation_context: null }, tls: optional },
    'validation-missing',
    'none',
  ],
  [
    'an empty validation',
    { trust: { validation_context: {} }, upstream: true },
    'san-matcher-missing',
    'self-signed',
  ],
  [
    'an optional certificate',
    { plainRoots: true, validation: {}, tls: optional },
    'client-certificate-optional',
    'none',
  ],
  [
    'ACCEPT_UNTRUSTED',
    { plainRoots: true, validation: untrusted },
    'untrusted-accepted',
    'self-signed',
  ],
  [
    'expired certificates',
    { validation: { ...exact, allow_expired_certificate: true } },
    'expired-accepted',
    'expired',
  ],
  ['no matcher', { validation: {} }, 'san-matcher-missing', 'wrong'],
  ['a pin with the SPIFFE validator', { validation: pin }, 'san-matcher-missing', 'wrong'],
  [
    'a DNS matcher',
    { validation: sans({ exact: 'a.test' }, 'DNS') },
    'san-matcher-not-uri',
    'wrong',
  ],
  ['a prefix', { validation: sans({ prefix: rightId }) }, 'san-matcher-loose', 'wrong'],
  ['a suffix', { validation: sans({ suffix: 'uyer' }) }, 'san-matcher-loose', 'capital'],
  ['a substring', { validation: sans({ contains: rightId }) }, 'san-matcher-loose', 'wrong'],
  [
    'ignore_case',
    { validation: sans({ exact: rightId, ignore_case: true }) },
    'san-matcher-loose',
    'capital',
  ],
  ['a regex for every ID', regex('spiffe://.*'), 'san-matcher-loose', 'wrong'],
  ['a regex with an open alternative', regex(`${rightId}|.*`), 'san-matcher-loose', 'wrong'],
  ['a regex with an open end', regex(`${rightId}.*`), 'san-matcher-loose', 'wrong'],
  [
    'validation by SNI',
    { upstream: true, plainRoots: true, tls: bySni },
    'san-matcher-overridden',
    'wrong',
  ],
];

for (const [seed, [name, change, rule, intruder]] of cases.entries()) {
  test(`envoy lint agrees with Envoy about ${name}`, async () => {
    const { admitted, rules, failure } = await judge(change, seed);
    assert.equal(failure, undefined);
    if (rule === undefined) assert.deepEqual([admitted, rules], [['right'], []]);
    else
      assert.ok(
        admitted.includes(intruder!) && rules.includes(rule),
        JSON.stringify({ admitted, rules }),
      );
  });
}

const ignored = /SPIFFE validator ignores/;
for (const [name, change, warning] of [
  ['ACCEPT_UNTRUSTED with ALL', { bundle: 'ALL', validation: untrusted }, ignored],
  [
    'ACCEPT_UNTRUSTED with ALL in a cluster',
    { bundle: 'ALL', upstream: true, validation: untrusted },
    ignored,
  ],
  ['validation by SNI with ALL', { bundle: 'ALL', upstream: true, tls: bySni }, ignored],
  ['validation by Host with ALL', { bundle: 'ALL', upstream: true, byHost: true }, /DNS name/],
  [
    'validation by Host with plain roots',
    { plainRoots: true, upstream: true, byHost: true },
    /DNS name/,
  ],
  ['a Node in every message', { api: { set_node_on_first_message_only: false } }, /^node-in-every/],
  [
    "Envoy's second gRPC client",
    {
      api: {
        grpc_services: [
          { google_grpc: { target_uri: `unix://${agent.socketPath}`, stat_prefix: 'sds' } },
        ],
      },
    },
    /^google-grpc/,
  ],
  ['a node that only flags name', { nodeByFlags: true }, /^node-identity-missing/],
] as const) {
  test(`envoy lint only warns of ${name}, which admits only the right peer`, async () => {
    const { admitted, rules, warnings, failure } = await judge(withoutResumption(change), 0);
    assert.deepEqual([failure, admitted, rules], [undefined, ['right'], []]);
    assert.match(warnings[0]?.message ?? '', warning);
    assert.deepEqual(warnings.slice(1), []);
  });
}

const noTickets = { disable_stateless_session_resumption: true };
for (const [name, tls, isExpected] of [
  ["Envoy's defaults", {}, true],
  ['only tickets turned off', noTickets, true],
  ['both kinds turned off', { ...noTickets, disable_stateful_session_resumption: true }, false],
] as const) {
  test(`envoy lint agrees with Envoy about session resumption with ${name}`, async () => {
    const { resumes, warnings, rules } = await judge({ tls }, 0);
    const warns = warnings.some(({ message }) => message.startsWith('session-resumption'));
    assert.deepEqual([resumes, warns, rules], [isExpected, isExpected, []]);
  });
}

test('envoy lint reports matchers without a CA, with which Envoy does not start', async () => {
  const { rules, failure } = await judge({ trust: { validation_context: exact } }, 0);
  assert.match(failure ?? '', /without trusted CA/);
  assert.deepEqual(rules, ['validation-missing']);
});

test('envoy lint reports a missing api_type, with which Envoy does not start', async () => {
  const { rules, failure } = await judge({ api: { api_type: undefined } }, 0);
  assert.deepEqual([failure !== undefined, rules], [true, ['sds-api-type-wrong']]);
});

/** Turns session resumption off, which otherwise causes a warning of its own. */
function withoutResumption(change: Change): Change {
  const settings = change.upstream
    ? { max_session_keys: 0 }
    : { disable_stateless_session_resumption: true, disable_stateful_session_resumption: true };
  return { ...change, tls: { ...change.tls, ...settings } };
}

async function judge(change: Change, seed: number) {
  const [port, peerPort] = [await freePort(), await freePort()];
  const text = respell(bootstrapOf(change, port, peerPort), seed);
  const { findings, warnings } = lintEnvoyConfig(text, { socketPath: agent.socketPath, readFile });
  const flags = ['-c', write('envoy.yaml', text), '--disable-hot-restart', '--concurrency', '1'];
  if (change.nodeByFlags) flags.push('--service-node', 'web', '--service-cluster', 'web');
  const envoy = workspace.start('envoy', [envoyBinary(), ...flags]);
  const admits = (peer: object) =>
    change.upstream
      ? reaches(port, peerPort, peer)
      : echoes(connect({ host: '127.0.0.1', port, rejectUnauthorized: false, ...peer }));
  // An open port alone does not show that a refusal is about the peer.
  await eventually('Envoy admits the right peer or exits', async () =>
    when(Boolean(envoy.exit) || (await admits(peers.right))),
  );
  const admitted: string[] = [];
  for (const [name, peer] of Object.entries(peers)) if (await admits(peer)) admitted.push(name);
  const resumes = !change.upstream && !envoy.exit && (await resumesSession(port));
  const failure = envoy.exit ? envoy.output.slice(-600) : undefined;
  await envoy.stop('SIGKILL');
  const rules = [...new Set(findings.map(({ rule }) => rule))];
  return { admitted, resumes, failure, warnings, rules };
}

/** Returns true if a client gets in without its certificate, by the session of an earlier connection. */
async function resumesSession(port: number): Promise<boolean> {
  const target = { host: '127.0.0.1', port, rejectUnauthorized: false };
  for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const) {
    const sessions: Buffer[] = [];
    const first = connect({ ...target, ...peers.right, maxVersion });
    await echoes(first.on('session', (session: Buffer) => sessions.push(session)));
    const [session] = sessions;
    if (session && (await echoes(connect({ ...target, session, maxVersion })))) return true;
  }
  return false;
}

async function reaches(port: number, peerPort: number, peer: object): Promise<boolean> {
  const upstream = createServer(peer, (socket) =>
    socket
      .on('error', () => undefined)
      .once('data', () => socket.end('HTTP/1.1 204 No Content\r\n\r\n')),
  );
  await once(upstream.listen(peerPort, '127.0.0.1'), 'listening');
  return echoes(connectTcp(port, '127.0.0.1')).finally(() => upstream.close());
}

function echoes(socket: Socket): Promise<boolean> {
  return new Promise<boolean>((resolve) => {
    socket
      .on('data', (data) => resolve(/^(GET|HTTP\/1\.1 204) /.test(String(data))))
      .on('error', () => resolve(false))
      .on('close', () => resolve(false))
      .write('GET / HTTP/1.1\r\nHost: host.test\r\n\r\n');
  }).finally(() => socket.destroy());
}

function bootstrapOf(change: Change, port: number, peerPort: number) {
  const at = (port_value: number) => ({ socket_address: { address: '127.0.0.1', port_value } });
  const cluster = (name: string, address: object) => ({
    name,
    load_assignment: {
      cluster_name: name,
      endpoints: [{ lb_endpoints: [{ endpoint: { address } }] }],
    },
  });
  const tls = { transport_socket: { name: 'tls', typed_config: tlsContextOf(change) } };
  const filter = change.upstream
    ? { ...extension('filters.network.tcp_proxy.v3.TcpProxy'), stat_prefix: 'out', cluster: 'peer' }
    : extension('filters.network.echo.v3.Echo');
  const routes = [{ match: { prefix: '/' }, route: { cluster: 'peer' } }];
  const router = {
    ...extension('filters.network.http_connection_manager.v3.HttpConnectionManager'),
    stat_prefix: 'out',
    route_config: { virtual_hosts: [{ name: 'all', domains: ['*'], routes }] },
    http_filters: [{ name: 'router', typed_config: extension('filters.http.router.v3.Router') }],
  };
  const listener = {
    name: 'in',
    address: at(port),
    filter_chains: [
      {
        ...(!change.upstream && tls),
        filters: [{ name: 'filter', typed_config: change.byHost ? router : filter }],
      },
    ],
  };
  const http = (options: object) => ({
    typed_extension_protocol_options: {
      'envoy.extensions.upstreams.http.v3.HttpProtocolOptions': {
        ...extension('upstreams.http.v3.HttpProtocolOptions'),
        ...options,
      },
    },
  });
  const byHost = http({
    explicit_http_config: { http_protocol_options: {} },
    common_http_protocol_options: { max_requests_per_connection: 1 },
    upstream_http_protocol_options: { auto_sni: true, auto_san_validation: true },
  });
  const peer = {
    ...cluster('peer', at(peerPort)),
    ...(change.upstream && tls),
    ...(change.byHost && byHost),
  };
  const sds = {
    ...cluster('agent', { pipe: { path: agent.socketPath } }),
    ...http({ explicit_http_config: { http2_protocol_options: {} } }),
  };
  const node = {
    ...(!change.nodeByFlags && { id: 'web', cluster: 'web' }),
    metadata: { disable_spiffe_cert_validation: change.plainRoots },
  };
  if (!change.inFiles)
    return { node, static_resources: { clusters: [sds, peer], listeners: [listener] } };
  const dynamic_resources = {
    lds_config: xdsFile('config.listener.v3.Listener', listener),
    cds_config: xdsFile('config.cluster.v3.Cluster', peer),
  };
  return { node, static_resources: { clusters: [sds] }, dynamic_resources };
}

function tlsContextOf({ upstream, tls, trust, validation = exact, api, bundle = partner }: Change) {
  const sds_config = {
    initial_fetch_timeout: '0s',
    api_config_source: {
      api_type: 'GRPC',
      set_node_on_first_message_only: true,
      grpc_services: [{ envoy_grpc: { cluster_name: 'agent' } }],
      ...api,
    },
  };
  const combined_validation_context = {
    default_validation_context: validation,
    validation_context_sds_secret_config: { name: bundle, sds_config },
  };
  return {
    ...extension(`transport_sockets.tls.v3.${upstream ? 'Up' : 'Down'}streamTlsContext`),
    ...(!upstream && { require_client_certificate: true }),
    ...tls,
    common_tls_context: {
      tls_certificate_sds_secret_configs: [{ name: ownId, sds_config }],
      ...(trust ?? { combined_validation_context }),
    },
  };
}

function secretFile(name: string, validation: object): Change {
  const secret = { name, validation_context: { trusted_ca: roots, ...validation } };
  const sds_config = xdsFile('extensions.transport_sockets.tls.v3.Secret', secret);
  return { trust: { validation_context_sds_secret_config: { name, sds_config } } };
}

function xdsFile(type: string, resource: { readonly name: string }) {
  const resources = [{ '@type': `type.googleapis.com/envoy.${type}`, ...resource }];
  return {
    path_config_source: { path: write(`${resource.name}.json`, JSON.stringify({ resources })) },
  };
}

function write(name: string, text: string): string {
  writeFileSync(workspace.path(name), text);
  return workspace.path(name);
}

async function issue(...request: Parameters<typeof ca.issue>) {
  const { chainDer, privateKeyDer } = await ca.issue(...request);
  return {
    cert: certificatesToPem(chainDer),
    key: encodePem('PRIVATE KEY', privateKeyDer.reveal()),
  };
}
