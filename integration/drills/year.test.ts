// Takes real servers, agents and Envoys with the manual's settings through ten years. Nobody acts,
// except for a restore and after a leak. The tests are the steps of one story.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, afterEach, before, test } from 'node:test';
import { connect } from 'node:tls';
import { hasCode } from '../../common/errors/spiffe-error.ts';
import { trustService } from '../../common/rpc/services/server-trust.ts';
import { certificatesToPem, encodePem } from '../../common/x509/pem.ts';
import { eventually, when } from '../harness/poll.ts';
import { runCliOrFail, sigilPrograms } from '../harness/programs.ts';
import { projectRoot, Workspace } from '../harness/workspace.ts';
import { chartSettings, recommendedValues } from './year/chart-settings.ts';
import { startInstallation, type Installation } from './year/installation.ts';
import { dayMs, hourMs, minuteMs } from './year/shifted-time.ts';

const workspace = new Workspace();
let lab: Installation;
/** The X509-SVIDs of four hours are renewed before less than this is left. */
const renewedMs = 100 * minuteMs;

before(async () => {
  const settings = chartSettings(projectRoot, recommendedValues());
  lab = await startInstallation(workspace, { programs: sigilPrograms, settings }, 2 * minuteMs);
  await lab.settle(renewedMs);
});
afterEach(() => lab.settle(renewedMs));
after(() => workspace.dispose());

test('clocks that differ by two minutes fail no call through renewals, and the server knows them', async (t) => {
  const { home, node, machine } = lab.parts;
  const { calls, failures } = await lab.underTraffic(async () => {
    for (let round = 0; round < 6; round++) await pass(90 * minuteMs);
  });
  assert.deepEqual(failures, []);
  t.diagnostic(`${calls} calls`);
  await lab.parts.time.until('the server has the offsets of the clocks', async () => {
    const { clock_offsets: offsets } = await home.call(trustService.GetTrustHealth, {});
    assert.deepEqual(
      Object.fromEntries(
        offsets.map(({ name, offset_ms: ms }) => [name, Math.round(ms / minuteMs)]),
      ),
      { [node.agentId]: -2, [machine.agentId]: 2 },
    );
    return true;
  });
});

test("the sidecar refuses the machine's own X509-SVID as a caller, until a policy names it", async () => {
  const { machine, mesh, reportPorts } = lab.parts;
  assert.match(await callAsMachine(reportPorts.http), /^HTTP\/1.1 403/);
  assert.equal(await callAsMachine(reportPorts.tcp), '');
  const from = [{ spiffeID: machine.agentId }, { spiffeID: 'spiffe://home.test/web' }];
  mesh.enforce('report', [{ from }]);
  for (const port of Object.values(reportPorts))
    await eventually('the policy admits the agent', async () =>
      when((await callAsMachine(port)).startsWith('HTTP/1.1 200')),
    );
});

for (const name of ['server', 'node', 'machine'] as const) {
  test(`the ${name} returns after a suspended night, and after a weekend without power`, async () => {
    const { parts } = lab;
    const part = name === 'server' ? parts.home.server : parts[name].agent;
    part.process.kill('SIGSTOP');
    await lab.leap(12 * hourMs);
    part.process.kill('SIGCONT');
    await lab.settle(renewedMs);

    await part.process.stop();
    await lab.leap(62 * hourMs);
    await part.start();
  });
}

test('a federated trust domain returns after a week', async () => {
  const { home, partner, partnerNode, time } = lab.parts;
  const fetchError = async () =>
    (await home.call(trustService.GetTrustHealth, {})).federations[0]?.fetch_error;
  await Promise.all([partner.server.process.stop(), partnerNode.agent.process.stop()]);
  await lab.leap(7 * dayMs);
  await time.until('the fetch fails', async () => when((await fetchError()) !== ''));
  await partner.server.start();
  await partnerNode.agent.start();
  await time.until('the fetch works', async () => when((await fetchError()) === ''));
});

test('the server prunes the agent of a deleted node, but not a banned one', async () => {
  const { home, time } = lab.parts;
  const [deleted, banned] = await Promise.all([home.addNode('deleted'), home.addNode('banned')]);
  await Promise.all([deleted.agent.process.stop(), banned.agent.process.stop()]);
  await home.server.json('agent', 'ban', '-spiffeID', banned.agentId);
  await pass(8 * dayMs);
  await time.until('the agent is gone', () =>
    home.leftMsOf(deleted).then(
      () => undefined,
      (error: unknown) => when(hasCode(error, 'NOT_FOUND')),
    ),
  );
  assert.partialDeepStrictEqual(
    await home.server.json('agent', 'show', '-spiffeID', banned.agentId),
    {
      banned: true,
    },
  );
});

test('the machine returns after a month that began just before its renewal', async () => {
  const { home, machine } = lab.parts;
  // It renews when 45 to 55 % of 90 days are left.
  await pass((await home.leftMsOf(machine)) - 50 * dayMs);
  await machine.agent.process.stop();
  await pass(31 * dayMs, () => machine.agent.start());
  await waitForMachineRenewal();
});

test("last month's backup serves the agents and the federated trust domain", async () => {
  const { home } = lab.parts;
  const run = (...words: string[]) =>
    runCliOrFail([...home.serverCommand, ...words, '-config', home.server.configPath]);
  const roots = await rootIds();
  await run('backup', '-to', workspace.path('backup'));
  await pass(31 * dayMs);
  await home.server.process.stop();
  await run('restore', '-from', workspace.path('backup'), '-force');
  await home.server.start();
  // The machine's next renewal shows that the restored server still knows it.
  await pass(20 * dayMs);
  await waitForMachineRenewal();
  assert.deepEqual(await rootIds(), roots);
});

test('after a leak, replace names the machine that is off, and then fails no call', async (t) => {
  const { machine } = lab.parts;
  const leaked = await rootIds();
  await machine.agent.process.stop();
  const stopped = startReplace('-timeout=5s');
  assert.equal((await stopped.ended()).code, 1);
  assert.match(stopped.output, new RegExp(`would be cut off:\n(.*\n)?  ${machine.agentId}`));
  await machine.agent.start();

  const { calls, failures } = await lab.underTraffic(async () => {
    await finishReplace(startReplace());
    await pass(10 * minuteMs);
  });
  assert.deepEqual(failures, []);
  t.diagnostic(`${calls} calls`);
  await assertOnlyNewRoot(leaked);
});

test('a node that a forced replacement cut off reads the new bundle by itself', async () => {
  const { node } = lab.parts;
  const leaked = await rootIds();
  node.agent.process.kill('SIGSTOP');
  const replace = startReplace('-timeout=5s', '-force');
  await finishReplace(replace);
  assert.match(replace.output, new RegExp(`may be cut off:\n(.*\n)?  ${node.agentId}`));
  node.agent.process.kill('SIGCONT');
  await lab.settle(renewedMs);
  await assertOnlyNewRoot(leaked);
});

test('both roots expire after ten years, and the machine needs to run only every 80 days', async (t) => {
  const { home, partner, time } = lab.parts;
  const first = [...(await home.roots()), ...(await partner.roots())];
  const endMs = Math.max(...first.map(({ notAfterMs }) => notAfterMs)) + 2 * dayMs;
  while (time.now() < endMs) {
    await pass(80 * dayMs);
    await waitForMachineRenewal();
  }
  assert.ok(time.elapsedMs > 3650 * dayMs);
  await time.until('the expired roots have left the bundles', async () => {
    const roots = [...(await home.roots()), ...(await partner.roots())];
    return when(roots.length === 2 && roots.every(({ notAfterMs }) => notAfterMs > endMs));
  });
  t.diagnostic(`${Math.round(time.elapsedMs / dayMs)} days`);
});

/** Lets time pass, runs `then`, and waits until calls work. */
async function pass(ms: number, then?: () => Promise<void>): Promise<void> {
  await lab.leap(ms);
  await then?.();
  await lab.settle(renewedMs);
}

async function waitForMachineRenewal(): Promise<void> {
  const { home, machine, time } = lab.parts;
  await time.until('the machine has renewed its X509-SVID', async () =>
    when((await home.leftMsOf(machine)) > 89 * dayMs),
  );
}

async function rootIds(): Promise<string[]> {
  return (await lab.parts.home.roots()).map(({ subjectKeyId }) => subjectKeyId);
}

async function assertOnlyNewRoot(before: readonly string[]): Promise<void> {
  const [root, ...others] = await rootIds();
  assert.deepEqual([before.includes(root!), others], [false, []]);
}

function startReplace(...flags: string[]) {
  const { serverCommand, server } = lab.parts.home;
  const words = ['localauthority', 'replace', '-socketPath', server.socketPath, ...flags];
  return workspace.start('replace', [...serverCommand, ...words]);
}

/** Skips the two waits of five minutes. The other trust domain must fetch the root within the first. */
async function finishReplace(replace: ReturnType<typeof startReplace>): Promise<void> {
  const { home, partner, time } = lab.parts;
  await replace.printed(/Waiting .* for federated trust domains/);
  // The command must not go on before the fetch that is due has had the real time that it needs.
  replace.kill('SIGSTOP');
  await lab.leap(5 * minuteMs);
  await eventually('the other trust domain has the new root', async () => {
    const fetched = (await partner.roots(home.trustDomain)).map(({ subjectKeyId }) => subjectKeyId);
    return when(fetched.join() === (await rootIds()).join());
  });
  const [, , api] = lab.parts.envoys;
  const pem = certificatesToPem((await home.roots()).slice(-1).map(({ der }) => der));
  await eventually('its Envoy has the new root', async () => {
    const dump = await api!.admin.get('/config_dump?resource=dynamic_active_secrets');
    const bundles = [...dump.matchAll(/"inline_bytes": "(.*?)"/g)];
    return when(bundles.some(([, base64 = '']) => atob(base64).includes(pem)));
  });
  time.leap(20_000);
  replace.kill('SIGCONT');
  await replace.printed(/Waiting .* for the old JWT-SVIDs/);
  await lab.leap(5 * minuteMs);
  assert.equal((await replace.ended()).code, 0, replace.output);
}

/** Sends a request to `report` with the X509-SVID of the machine's agent, and returns the answer. */
async function callAsMachine(port: number): Promise<string> {
  const read = (name: string): unknown =>
    JSON.parse(readFileSync(join(lab.parts.machine.agent.dataDir, name), 'utf8'));
  const { svid } = read('agent-data.json') as { svid: string[] };
  const { keys } = read('keys.json') as { keys: Record<string, string> };
  const [key = ''] = Object.values(keys);
  const socket = connect({
    host: '127.0.0.1',
    port,
    cert: svid.map((pem) => atob(pem)).join(''),
    key: encodePem('PRIVATE KEY', Buffer.from(key, 'base64')),
    rejectUnauthorized: false,
  });
  let answer = '';
  socket.on('data', (part: Buffer) => (answer += part.toString()));
  socket.write('GET / HTTP/1.1\r\nhost: report\r\nconnection: close\r\n\r\n');
  await new Promise((resolve) => socket.on('error', resolve).on('close', resolve));
  return answer;
}
