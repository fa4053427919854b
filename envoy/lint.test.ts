import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parse, stringify } from 'yaml';
import { hasCode } from '../common/errors/spiffe-error.ts';
import { respell } from '../testkit/envoy/respell.ts';
import { renderBootstrap } from './bootstrap.ts';
import { adviceRules } from './lint-advice-rules.ts';
import { lintEnvoyConfig, lintRules } from './lint.ts';

const folder = (name: string) => new URL(`./${name}/`, import.meta.url);
const read = (name: string) => readFileSync(new URL(name, import.meta.url), 'utf8');

/** Each rule's bad file, followed by the text of the lines that its findings point to. */
const badFiles: readonly (readonly [rule: string, ...lines: string[]])[] = [
  ['admin-exposed', 'address: { socket_address: { address: 0.0.0.0, port_value: 9901 } }'],
  ['admin-reveals-token', 'admin:'],
  ['bundle-slot-names-svid', 'validation_context_sds_secret_config:'],
  ['certificate-slot-names-bundle', '- name: ROOTCA'],
  ['client-certificate-optional', 'common_tls_context:'],
  ['combined-validation-missing', 'validation_context_sds_secret_config:'],
  ['federation-needs-all', 'validation_context_sds_secret_config:'],
  ['rootca-beside-spiffe-validator', 'custom_validator_config:'],
  ['san-matcher-loose', "- { san_type: URI, matcher: { prefix: 'spiffe://partner.example' } }"],
  ['san-matcher-missing', 'default_validation_context: {}'],
  [
    'san-matcher-not-uri',
    "- { san_type: DNS, matcher: { prefix: 'spiffe://partner.example/buyers/' } }",
  ],
  ['sds-cluster-not-http2', '- name: sigil_agent'],
  [
    'sds-socket-wrong',
    '- endpoint: { address: { socket_address: { address: 127.0.0.1, port_value: 8081 } } }',
  ],
  ['timeout-short', 'initial_fetch_timeout: 1s', 'sds_config: *sds'],
  ['upstream-secret-blocks-ports', '- name: spiffe://example.org/payer'],
  ['expired-accepted', 'allow_expired_certificate: true'],
  ['san-matcher-overridden', 'auto_sni_san_validation: true'],
  ['sds-api-type-wrong', 'api_config_source:', 'sds_config: *sds'],
  ['untrusted-accepted', 'trust_chain_verification: ACCEPT_UNTRUSTED'],
  ['validation-missing', 'common_tls_context:'],
];

for (const [rule, ...expected] of badFiles) {
  test(`lintEnvoyConfig reports only ${rule}, at the right line, for its bad file`, () => {
    const text = read(`testdata/${rule}.yaml`);
    const findings = lintEnvoyConfig(text).findings;
    const lines = text.split('\n');
    assert.deepEqual(
      findings.map((one) => [one.rule, lines[one.line - 1]?.trim()]),
      expected.map((line) => [rule, line]),
    );
  });
}

/** Each advice's file, with the text of the line that its warning points to, and how that starts. */
const adviceFiles = [
  ['google-grpc', /^- google_grpc:/, 'google-grpc (2 places): '],
  ['node-identity-missing', /^node:/, 'node-identity-missing: '],
  ['node-in-every-message', /^api_config_source:/, 'node-in-every-message (2 places): '],
  ['session-resumption', /^typed_config:/, 'session-resumption: '],
] as const;

for (const [rule, line, start] of adviceFiles) {
  test(`lintEnvoyConfig gives one warning and no finding for ${rule}`, () => {
    const text = read(`testdata/${rule}.yaml`);
    const { findings, warnings } = lintEnvoyConfig(text);
    assert.deepEqual(findings, []);
    assert.deepEqual(
      warnings.map(({ message }) => message.slice(0, start.length)),
      [start],
    );
    assert.match(text.split('\n')[(warnings[0]?.line ?? 0) - 1]?.trim() ?? '', line);
  });
}

test('lintEnvoyConfig repeats an advice for each file that needs it', () => {
  const text = read('testdata/node-in-every-message.yaml');
  const { listeners } = (parse(text) as Bootstrap).static_resources;
  const { warnings } = lintEnvoyConfig(`${text}dynamic_resources: { lds_config: { path: lds } }`, {
    readFile: () => stringify({ resources: listeners }),
  });
  assert.deepEqual(
    warnings.map(({ file }) => file),
    [undefined, 'lds'],
  );
});

test('lintEnvoyConfig warns of each way to resume a session, in any spelling', () => {
  const text = read('samples/web-sidecar.yaml');
  const withoutCache = text.replace(/disable_stateful_session_resumption: true/, '');
  const onlyTls13 = withoutCache.replaceAll(
    /( +)common_tls_context:/g,
    '$&\n$1  tls_params: { tls_minimum_protocol_version: TLSv1_3 }',
  );
  for (const [config, count] of [
    [text, 0],
    [withoutCache, 1],
    [onlyTls13, 0],
    [onlyTls13.replace(/disable_stateless_session_resumption: true/, ''), 1],
    [text.replace('max_session_keys: 0', ''), 1],
    [text.replace('max_session_keys: 0', 'max_session_keys: 2'), 1],
  ] as const) {
    for (let seed = 0; seed < 3; seed += 1) {
      const { warnings } = lintEnvoyConfig(respell(parse(config), seed));
      const resumptions = warnings.filter(({ message }) => message.startsWith('session-'));
      assert.equal(resumptions.length, count, `seed ${seed}`);
    }
  }
});

test("lintEnvoyConfig warns of an outside API's TLS only if it is weaker than the generated one", () => {
  const text = renderBootstrap({ node_id: 'a', apis: [{ name: 'b', port: 9001, host: 'b.test' }] });
  assert.deepEqual(lintEnvoyConfig(text).warnings, []);
  for (const weaker of [
    text.replace('exact: b.test', 'suffix: b.test'),
    text.replace('san_type: DNS', 'san_type: URI'),
    text.replace(/( +)trusted_ca:/, '$1trust_chain_verification: ACCEPT_UNTRUSTED\n$&'),
  ])
    assertReport(weaker, [], /was not checked/);
});

test('every lint rule has a bad file, and every bad file has a rule', () => {
  const rules = [...lintRules, ...adviceRules].map((one) => one.rule).sort();
  const files = readdirSync(folder('testdata')).map((name) => name.replace('.yaml', ''));
  assert.deepEqual(files.sort(), rules);
  assert.deepEqual([...badFiles, ...adviceFiles].map(([rule]) => rule).sort(), rules);
});

test('every lint rule states its risk and fix in the style of an error message', () => {
  for (const one of [...lintRules, ...adviceRules]) {
    for (const text of [one.risk, one.fix]) assert.match(text, /^[a-zE].{20,}[^.]$/, one.rule);
  }
});

test('lintEnvoyConfig finds nothing in the samples', () => {
  const names = readdirSync(folder('samples'));
  assert.ok(names.length >= 2);
  for (const name of names) assertReport(read(`samples/${name}`), []);
});

test('lintEnvoyConfig finds nothing in a generated bootstrap as YAML, JSON or camel case JSON', () => {
  const yaml = renderBootstrap({
    node_id: 'web-1',
    inbound: [{ port: 8443, app_port: 8080, allow: ['spiffe://example.org/*'] }],
    upstreams: [
      { port: 9000, host: 'db.internal', remote_port: 8443, expect: ['spiffe://example.org/db'] },
    ],
  });
  const json = JSON.stringify(parse(yaml), null, 2);
  assert.deepEqual(lintEnvoyConfig(yaml).findings, []);
  assert.deepEqual(lintEnvoyConfig(json).findings, []);
  assert.deepEqual(lintEnvoyConfig(camelCased(json)).findings, []);
});

test('lintEnvoyConfig reports the right line in camel case JSON', () => {
  const bad = JSON.stringify(parse(read('testdata/sds-api-type-wrong.yaml')), null, 2);
  const text = camelCased(bad);
  const at = text.split('\n').findIndex((line) => line.includes('"apiConfigSource"')) + 1;
  const [first] = lintEnvoyConfig(text).findings;
  assert.deepEqual([first?.rule, first?.line], ['sds-api-type-wrong', at]);
});

test('lintEnvoyConfig reports a socket that differs from the given agent socket', () => {
  const text = read('samples/web-sidecar.yaml');
  const known = (socketPath: string) => lintEnvoyConfig(text, { socketPath }).findings;
  assert.deepEqual(known('/tmp/spire-agent/public/api.sock'), []);
  assert.deepEqual(
    known('/run/sigil/agent.sock').map((one) => one.rule),
    ['sds-socket-wrong'],
  );
});

for (const [name, path] of [
  ['a relative path', 'agent.sock'],
  ['an abstract name', "'@agent'"],
  ['a path over 107 bytes', `/${'a'.repeat(107)}`],
] as const) {
  test(`lintEnvoyConfig reports an agent socket with ${name}`, () => {
    const text = read('samples/web-sidecar.yaml').replace('/tmp/spire-agent/public/api.sock', path);
    assert.deepEqual(
      lintEnvoyConfig(text).findings.map((one) => one.rule),
      ['sds-socket-wrong'],
    );
  });
}

test('lintEnvoyConfig reports a missing SDS cluster as sds-socket-wrong', () => {
  const text = read('samples/federation.yaml').replace('- name: sigil_agent', '- name: other');
  assert.deepEqual(
    lintEnvoyConfig(text).findings.map((one) => one.rule),
    ['sds-socket-wrong', 'sds-socket-wrong'],
  );
});

test('lintEnvoyConfig ignores secrets from files or ADS, and contexts without SDS', () => {
  const plain = parse(read('samples/federation.yaml')) as Bootstrap;
  const context =
    plain.static_resources.listeners[0]!.filter_chains[0]!.transport_socket.typed_config;
  context['common_tls_context'] = {
    tls_certificate_sds_secret_configs: [
      { name: 'own', sds_config: { path_config_source: { path: '/etc/own.yaml' } } },
      { name: 'ads', sds_config: { ads: {} } },
    ],
  };
  assert.deepEqual(lintEnvoyConfig(stringify(plain)).findings, []);
});

for (const [name, text, expected] of [
  ['no map', '- a\n- b\n', /^line 1: expected an Envoy configuration/],
  ['nothing', '', /^line 1: expected an Envoy configuration/],
  ['broken YAML', 'node: {id: a\nadmin: x\n', /^line \d+: /],
  ['broken JSON', '{"node": {"id": "a"},\n "admin": ', /^line \d+: /],
  ['a key twice', 'node: {}\nnode: {}\n', /^line 2: /],
] as const) {
  test(`lintEnvoyConfig rejects input with ${name} and gives the line`, () => {
    assert.throws(
      () => lintEnvoyConfig(text),
      (error: Error) => hasCode(error, 'CONFIG_INVALID') && expected.test(error.message),
    );
  });
}

for (const [name, text, expected] of [
  [
    'of a package',
    '{\n"name": "x",\n"version": "1"}',
    /^line 2: unknown key "name" in an Envoy bootstrap$/,
  ],
  ['of Compose', 'services:\n  web: {}\n', /^line 1: unknown key "services"/],
  ['of Kubernetes', 'apiVersion: v1\nkind: Pod\n', /unknown key "apiVersion"/],
  [
    'of a ConfigMap',
    'apiVersion: v1\nkind: ConfigMap\ndata: { app.json: a, envoy.yaml: b }\n',
    /^line 1: this is a Kubernetes ConfigMap: pipe in .*'\{\.data\.envoy\\\.yaml\}' \| sigil-agent envoy lint -$/,
  ],
  ['of an empty ConfigMap', 'kind: ConfigMap\n', /ConfigMap: pipe in .*\{\.data\.KEY\}/],
  ['that is empty', '{}', /^line 1: an Envoy bootstrap must have a map static_resources or/],
  ['with a node alone', 'node: { id: a, cluster: b }', /must have a map static_resources/],
  [
    'whose static_resources is not a map',
    'static_resources: yes',
    /must have a map static_resources/,
  ],
  [
    'with a misspelled key',
    'node: {}\nstatic_resource: {}\n',
    /^line 2: unknown key "static_resource" .*, did you mean "static_resources"\?$/,
  ],
  [
    'of a listener',
    'name: a\nfilter_chains: []\n',
    /^line 1: filter_chains belongs to a standalone Envoy listener/,
  ],
  [
    'of a cluster',
    'name: a\nloadAssignment: {}\n',
    /load_assignment belongs to a standalone Envoy cluster/,
  ],
  ['of a secret', 'tls_certificate: {}\n', /tls_certificate belongs to a standalone Envoy secret/],
  ['of an xDS response', 'resources: []\n', /resources belongs to a standalone Envoy xDS response/],
  ['of an empty dump', 'configs: []\n', /^line 1: configs has neither a bootstrap nor/],
  [
    'of a part of a dump',
    'configs: [{ "@type": type.googleapis.com/envoy.admin.v3.RoutesConfigDump }]\n',
    /configs has neither a bootstrap nor listeners nor clusters/,
  ],
  [
    'with configs and more',
    'configs: []\nname: x\n',
    /unknown key "name" in a \/config_dump response/,
  ],
  ['with a long key', `${'k'.repeat(900)}: 1\n`, /^.{100,200}$/],
] as const) {
  test(`lintEnvoyConfig rejects a map ${name} as not an Envoy configuration`, () => {
    assert.throws(
      () => lintEnvoyConfig(text),
      (error: Error) => hasCode(error, 'CONFIG_INVALID') && expected.test(error.message),
    );
  });
}

test('lintEnvoyConfig terminates on exponentially repeated aliases', () => {
  const rows = Array.from({ length: 40 }, (_, at) => `l${at + 1}: &l${at + 1} [*l${at}, *l${at}]`);
  const text = ['static_resources:', '  clusters:', '  - l0: &l0 [x]'];
  const nested = rows.map((row) => `    ${row}`);
  assert.deepEqual(lintEnvoyConfig([...text, ...nested, ''].join('\n')).findings, []);
});

test('lintEnvoyConfig gives the same findings for every spelling of a file', () => {
  const rulesOf = (text: string) => new Set(lintEnvoyConfig(text).findings.map(({ rule }) => rule));
  const files = ['samples/federation', ...badFiles.map(([rule]) => `testdata/${rule}`)];
  for (const [index, file] of files.entries()) {
    const text = read(`${file}.yaml`);
    const [config, expected] = [parse(text) as unknown, rulesOf(text)];
    for (let seed = index * 5; seed < index * 5 + 5; seed += 1) {
      assert.deepEqual(rulesOf(respell(config, seed)), expected, `${file}, seed ${seed}`);
    }
  }
});

test('lintEnvoyConfig names the file of a finding, and warns of sources that it cannot read', () => {
  const { listeners } = (parse(read('testdata/validation-missing.yaml')) as Bootstrap)
    .static_resources;
  const text =
    'node: { id: a, cluster: b }\ndynamic_resources:\n  lds_config: { path: lds.yaml }\n  cds_config: { ads: {} }';
  const seen = lintEnvoyConfig(text, { readFile: () => stringify({ resources: listeners }) });
  assert.deepEqual(
    seen.findings.map(({ rule, file }) => [rule, file]),
    [['validation-missing', 'lds.yaml']],
  );
  assert.deepEqual([seen.checked.tls_contexts, seen.warnings.map(({ line }) => line)], [1, [4]]);
  const unseen = lintEnvoyConfig(text, { readFile: read });
  assert.deepEqual([unseen.findings, unseen.warnings.map(({ line }) => line)], [[], [1, 3, 4]]);
});

test('lintEnvoyConfig warns of a filter chain without TLS beside a checked one', () => {
  const text = read('samples/federation.yaml').replace(
    'filter_chains:',
    'default_filter_chain: {}\n      $&',
  );
  assert.match(lintEnvoyConfig(text).warnings[0]?.message ?? '', /use no TLS/);
});

/** Checks the rules of the findings, and that there is exactly the given warning. */
function assertReport(text: string, rules: readonly string[], warning = /^$/): void {
  const { findings, warnings } = lintEnvoyConfig(text);
  assert.deepEqual(
    findings.map(({ rule }) => rule),
    rules,
  );
  assert.match(warnings.map(({ message }) => message).join(), warning);
  assert.ok(warnings.length <= 1);
}

const federation = read('samples/federation.yaml');
const socketOf = (config: Bootstrap) =>
  config.static_resources.listeners[0]!.filter_chains[0]!.transport_socket;

test('lintEnvoyConfig warns of a plaintext socket in any spelling', () => {
  const type_url = 'type.googleapis.com/envoy.extensions.transport_sockets.raw_buffer.v3.RawBuffer';
  for (const typed_config of [
    undefined,
    { '@type': type_url },
    { '@type': 'type.googleapis.com/xds.type.v3.TypedStruct', type_url },
  ]) {
    const chain = JSON.stringify({
      transport_socket: { name: 'envoy.transport_sockets.raw_buffer', typed_config },
    });
    assertReport(federation.replace('filter_chains:', `$&\n        - ${chain}`), [], /use no TLS/);
  }
});

test('lintEnvoyConfig warns of a cluster that falls back to plaintext', () => {
  const transport_socket = socketOf(parse(federation) as Bootstrap);
  transport_socket.typed_config['max_session_keys'] = 0;
  const withCluster = (match?: object, rest?: object) => {
    const cluster = {
      name: 'db',
      transport_socket_matches: [{ match, transport_socket }],
      ...rest,
    };
    return federation.replace('clusters:', `$&\n    - ${JSON.stringify(cluster)}`);
  };
  assertReport(withCluster({ tls: true }), [], /fit none of/);
  assertReport(withCluster({}, { transport_socket_matcher: {} }), [], /fit none of/);
  assertReport(withCluster({ tls: true }, { transport_socket }), []);
  assertReport(withCluster({}), []);
  assertReport(withCluster(), []);
});

test('lintEnvoyConfig only warns of settings that the bundle ALL makes harmless', () => {
  for (const rule of ['untrusted-accepted', 'san-matcher-overridden']) {
    assertReport(
      read(`testdata/${rule}.yaml`).replace('name: ROOTCA', 'name: ALL'),
      [],
      /SPIFFE validator ignores/,
    );
  }
});

test("lintEnvoyConfig warns of a listener that passes on a client's x-forwarded-client-cert", () => {
  for (const mode of ['FORWARD_ONLY', 'always_forward_only', '1', '4']) {
    assertReport(federation.replace('SANITIZE_SET', mode), [], /can forge/);
  }
});

const loose = ['san-matcher-loose'];
const regexes: readonly (readonly [string, string[], RegExp?])[] = [
  ['example\\.org/web(.*)', loose],
  ['example\\.org/(web.*)', loose],
  ['example\\.org/web[^/]*', loose],
  ['example\\.org/(web|api)/?.+', loose],
  ['example\\.org/web|.*', loose],
  ['(example\\.org/web|.*)', loose],
  ['[a-z]{1,63}\\.org/web', loose],
  ['.*', loose],
  ['(staging\\.)?example\\.org/web', []],
  ['example\\.org(/web|/api)', []],
  ['(example\\.org/web|partner\\.example/buyer)', []],
  ['(prod|dev)[12]\\.example\\.org/web', []],
  ['example[.]org/ns/[^/]+/sa/web[0-9]+$', []],
  ['example\\.org/web(?:/[^/]+)*', []],
  ['example\\.org(/.*)?', []],
  ['example.org/web', [], /unescaped dot/],
  [`a/${'(a|b)'.repeat(40)}`, [], /not checked/],
  ['a/(b', [], /not checked/],
];

for (const [regex, rules, warning] of regexes) {
  test(`lintEnvoyConfig judges the regex spiffe://${regex.slice(0, 50)}`, () => {
    const matcher = () => `safe_regex: { regex: 'spiffe://${regex}' }`;
    assertReport(federation.replace(/exact: '.*'/, matcher), rules, warning);
  });
}

test('lintEnvoyConfig reports SAN matchers without anything to trust', () => {
  const withValidation = (extra: string) =>
    federation.replace(
      /combined_validation_context:.*\*sds/s,
      `validation_context: { match_subject_alt_names: { exact: 'spiffe://example.org/web' }, ${extra} }`,
    );
  assertReport(withValidation(''), ['validation-missing']);
  assertReport(withValidation('verify_certificate_hash: ab'), []);
  assertReport(withValidation('trusted_ca: { filename: ca.pem }'), [], /not checked/);
  assertReport(withValidation('custom_validator_config: { name: own }'), [], /not checked/);
});

test('lintEnvoyConfig rejects a field that is given in two spellings', () => {
  assert.throws(
    () => lintEnvoyConfig('static_resources: {}\nstaticResources: {}'),
    /line 2: static_resources is given twice/,
  );
});

interface Bootstrap {
  static_resources: {
    listeners: {
      filter_chains: { transport_socket: { typed_config: Record<string, unknown> } }[];
    }[];
  };
}

/** Converts message keys to camel case, as protobuf's JSON printer writes them. */
function camelCased(json: string): string {
  return json.replace(/"([a-z0-9_]+)":/g, (_, key: string) => {
    return `"${key.replace(/_([a-z])/g, (_part, letter: string) => letter.toUpperCase())}":`;
  });
}
