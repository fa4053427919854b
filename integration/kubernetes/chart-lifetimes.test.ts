// Tests the lifetimes that the chart configures, with the real Helm and without a cluster.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { render } from '../../scripts/chart/render.ts';
import { loadAgentConfig, loadServerConfig } from '../../testkit/load-config.ts';
import { runCli } from '../harness/programs.ts';
import { previousPrograms, releases, whyNoPrevious } from '../spire/previous-release.ts';
import { configsOf } from './helm/rendered.ts';

const hourMs = 3_600_000;
const serverWith = (values: object) => loadServerConfig(configsOf(render(values))('server'));
const agentWith = (agent: object) => loadAgentConfig(configsOf(render({ agent }))('agent'));

function hoursWith(server: object) {
  const config = serverWith({ server });
  return {
    ca: config.ca.ttlMs / hourMs,
    machine: config.singleUseAgentTtlMs / hourMs,
    node: config.agentTtlMs / hourMs,
    workload: config.x509SvidTtlMs / hourMs,
  };
}

const short = { ca: 24, machine: 4, node: 4, workload: 4 };
const long = { ...short, ca: 87_600, machine: 2160 };

test('the chart keeps short lifetimes by default, backdates certificates and prunes agents', () => {
  assert.deepEqual(hoursWith({}), short);
  assert.deepEqual(hoursWith({ lifetimes: null }), short);
  const { agentPruning, ca, refusesAgentCallers, warnings } = serverWith({});
  assert.equal(ca.backdateMs, 300_000);
  assert.deepEqual([agentPruning.expiredForMs, agentPruning.includeTofu], [168 * hourMs, false]);
  assert.equal(refusesAgentCallers, false);
  assert.deepEqual(warnings, []);
});

test('server.lifetimes=long lengthens only the root and the agents that cannot attest again', () => {
  assert.deepEqual(hoursWith({ lifetimes: 'long' }), long);
  const { refusesAgentCallers, warnings } = serverWith({ server: { lifetimes: 'long' } });
  assert.equal(refusesAgentCallers, true);
  assert.deepEqual(warnings, []);
  assert.throws(() => render({ server: { lifetimes: 'years' } }), /lifetimes/);
});

test('server.lifetimes=long leaves ca_ttl alone below an upstream authority', () => {
  const disk = 'UpstreamAuthority "disk" { plugin_data {} }';
  const caHoursWith = (server: object) => hoursWith({ lifetimes: 'long', ...server }).ca;
  assert.equal(caHoursWith({ upstreamSpire: { address: 'spire.test' } }), 24);
  assert.equal(caHoursWith({ upstreamCertManager: { issuer: 'company' } }), 24);
  assert.equal(caHoursWith({ extraPlugins: disk }), 24);
  assert.equal(caHoursWith({ extraPlugins: `  # ${disk}` }), long.ca);
});

test('keys in extraConfig win over server.lifetimes=long', () => {
  const hoursOf = (extraConfig: string) => hoursWith({ lifetimes: 'long', extraConfig });
  assert.deepEqual(hoursOf('ca_ttl = "48h"'), { ...long, ca: 48 });
  assert.deepEqual(hoursOf('agent_ttl = "8h"'), { ...long, machine: 8, node: 8 });
  assert.deepEqual(hoursOf('single_use_agent_ttl = "8h"'), { ...long, machine: 8 });
  const extraConfig = 'refuse_agent_callers = false\ncertificate_backdate = "10s"';
  const { ca, refusesAgentCallers } = serverWith({ server: { lifetimes: 'long', extraConfig } });
  assert.deepEqual([ca.backdateMs, refusesAgentCallers], [10_000, false]);
});

test("the chart's agents read the bundle again, unless extraConfig excludes that", () => {
  assert.deepEqual(agentWith({}).rebootstrap, { mode: 'auto', delayMs: 10_000 });
  for (const extraConfig of [
    'rebootstrap_mode = "never"',
    'trust_bundle_path = ""\ninsecure_bootstrap = true',
  ])
    assert.equal(agentWith({ extraConfig }).rebootstrap.mode, 'never');
});

test('the chart omits the keys of 0.6 for a pinned server image that may be older', () => {
  const hasKeys = (values: object) => serverWith(values).ca.backdateMs === 300_000;
  const digest = `sha256:${'0'.repeat(64)}`;
  assert.equal(hasKeys({ image: { tag: '0.5.0' } }), false);
  assert.equal(hasKeys({ image: { tag: 'build-17' } }), false);
  assert.equal(hasKeys({ server: { image: { digest } } }), false);
  assert.equal(hasKeys({ image: { tag: '0.6.0' }, server: { image: { tag: 'v0.4.0' } } }), false);
  assert.equal(hasKeys({ image: { tag: `0.10.1-rc1@${digest}` } }), true);
  assert.equal(hasKeys({ image: { tag: 'dev' } }), true);
  assert.equal(hasKeys({ image: { tag: 'build-17' }, server: { lifetimes: 'long' } }), true);
});

const release = releases.find(({ version }) => version === '0.5.0')!;

test(
  'the programs of 0.5 accept the configuration that the chart renders for their images',
  { skip: whyNoPrevious(release.commit) ?? false },
  async () => {
    const values = { image: { tag: release.version }, server: { lifetimes: 'long' } };
    const configs = configsOf(render(values));
    for (const program of ['server', 'agent'] as const) {
      const { path, env } = configs(program);
      const variables = Object.entries(env).map(([name, value]) => `${name}=${value}`);
      const command = [...previousPrograms(release)[program], 'validate', '-config', path];
      const { code, stderr } = await runCli(['env', ...variables, ...command, '-expandEnv']);
      assert.equal(code, 0, stderr);
    }
  },
);
