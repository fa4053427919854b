// Follows the manual on a sidecar's size, with a real Envoy in a cgroup that the kernel enforces.
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test, type TestContext } from 'node:test';
import { parse } from 'yaml';
import { amountOf } from '../../mesh/webhook/pod-options.ts';
import { rowOf } from '../../testkit/mesh/mesh.ts';
import { readPage } from '../harness/page.ts';
import { eventually } from '../harness/poll.ts';
import type { LabPod } from './lab-network.ts';
import { Lab } from './lab.ts';
import { holdConnections, usualTable } from './sizing.ts';

const page = readPage('docs/sidecar-resources.md');
const bytesOf = (amount = '') => amountOf(amount.replaceAll(/[ B]/g, '')) / 1000;
const lab = new Lab();
let client: LabPod;

before(async () => {
  lab.table.change(usualTable());
  await lab.startAgent();
  client = await lab.addPod();
  await (await lab.inject(client, 'web', 'strict')).started();
});
after(() => lab.stop());

/** Starts a pod with an HTTP port, whose sidecar has this memory limit. */
async function startServer(t: TestContext, limitBytes: number) {
  const pod = await lab.addPod('application');
  lab.table.change([rowOf(pod.service, 8080, ['orders'])]);
  const [, ownGroup] = /:memory:(.*)/.exec(readFileSync('/proc/self/cgroup', 'utf8')) ?? [];
  const isV1 = ownGroup !== undefined;
  const group = mkdtempSync(
    join('/sys/fs/cgroup', isV1 ? `memory/${ownGroup}` : '', 'sigil-test-'),
  );
  writeFileSync(join(group, isV1 ? 'memory.limit_in_bytes' : 'memory.max'), String(limitBytes));
  const swap = join(group, isV1 ? 'memory.swappiness' : 'memory.swap.max');
  if (existsSync(swap)) writeFileSync(swap, '0');
  const sidecar = await lab.inject(pod, 'orders', 'strict', {
    annotations: { 'sigil/http-ports': '8080' },
  });
  writeFileSync(join(group, 'cgroup.procs'), String(sidecar.pid));
  t.after(async () => {
    sidecar.stop();
    await eventually('the cgroup is empty', () => {
      rmdirSync(group);
      return true;
    });
  });
  await sidecar.started();
  return {
    pod,
    hold: (count: number) => holdConnections(client, Array<string>(count).fill(pod.service)),
    events: () => readFileSync(join(group, isV1 ? 'memory.oom_control' : 'memory.events'), 'utf8'),
  };
}

test("a sidecar holds 500 connections within the manual's sum, which is below the advised limit", async (t) => {
  const [base = NaN, inbound = NaN] = page.tableOf('Memory').map(([, amount]) => bytesOf(amount));
  const advised = parse(page.yamlOf('Keep a pod Guaranteed').join('')) as Record<string, string>;
  const sumBytes = base + 500 * inbound;
  assert.ok(sumBytes < bytesOf(advised['sigil/proxy-memory-limit']));
  const server = await startServer(t, sumBytes);
  await (await server.hold(500)).close();
  assert.match(server.events(), /^oom_kill 0$/m);
});

test('500 connections kill a sidecar whose limit is its default request', async (t) => {
  const server = await startServer(t, bytesOf('48Mi'));
  await assert.rejects(server.hold(500));
  assert.match(server.events(), /^oom_kill [1-9]/m);
});

test("the manual's scrape keeps exactly the metrics that the dashboard reads", async (t) => {
  const monitor = readPage('docs/mesh-http.md')
    .yamlOf('Success rate and latency by caller')
    .join('');
  const isKept = new RegExp(`^(?:${/regex: (.+)/.exec(monitor)?.[1]})$`);
  const dashboard = new URL(
    '../../observability/grafana/dashboards/sigil-mesh.json',
    import.meta.url,
  );
  const server = await startServer(t, bytesOf('256Mi'));
  await (await server.hold(1)).close();
  await eventually('the histograms have values', async () => {
    const metrics = await (await fetch(`http://${server.pod.address}:15021/metrics`)).text();
    assert.deepEqual(
      new Set(metrics.match(/^\w+/gm)?.filter((name) => isKept.test(name))),
      new Set(readFileSync(dashboard, 'utf8').match(/envoy_\w+/g)),
    );
    return true;
  });
});
