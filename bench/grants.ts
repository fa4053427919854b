/**
 * Measures what one change of a policy costs a real sidecar and its agent, by the number of grants.
 *
 * usage: grants.ts [--grants 200,2000,20000]
 */
import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { eventually, when } from '../integration/harness/poll.ts';
import { Lab } from '../integration/mesh/lab.ts';
import { policyKey } from '../mesh/destinations/table.ts';
import { digestOfPolicies } from '../mesh/policy/digest.ts';
import { idOf } from '../testkit/mesh/mesh.ts';
import { exactCpuMs } from './process-use.ts';

const { values } = parseArgs({
  options: { grants: { type: 'string', default: '200,2000,20000' } },
});
const changes = 5;
const median = (numbers: number[]) =>
  Math.round(numbers.sort((a, b) => a - b)[numbers.length >> 1] ?? NaN);

const lab = new Lab();
try {
  lab.table.change([]);
  await lab.startAgent();
  const results: Record<string, object> = {};
  for (const count of values.grants.split(',')) results[count] = await measure(Number(count));
  console.log(
    `One caller more or less in a policy, by its grants; the median of ${changes} changes`,
  );
  console.table(results);
} finally {
  await lab.stop();
}

async function measure(grants: number) {
  const namespace = `with-${grants}`;
  const sidecar = await lab.inject(await lab.addPod(), 'orders', 'strict', { namespace });
  await sidecar.started();
  const allow = async (count: number) => {
    const callers = Array.from({ length: count }, (_, at) => idOf(`caller-${at}`));
    const policies = [{ name: 'orders', selector: [], rules: [{ callers, ports: [8080] }] }];
    lab.table.change([{ key: policyKey(namespace), enforced: { policies } }]);
    const digest = digestOfPolicies(policies);
    await eventually('the sidecar has accepted the policy', () =>
      when(lab.sessions?.states().some((one) => one.accepted_policies === digest) === true),
    );
    // Envoy frees the previous listener when its chains have drained.
    await eventually(
      'no chain drains',
      async () =>
        when((await sidecar.metric('listener_manager_total_filter_chains_draining')) === 0),
      { everyMs: 1_200 },
    );
  };
  await allow(grants);
  const [ofSidecar, ofAgent]: [number[], number[]] = [[], []];
  for (let change = 1; change <= changes; change++) {
    const [sidecarMs, agentUse] = [exactCpuMs(sidecar.pid), process.threadCpuUsage()];
    await allow(grants + (change % 2));
    const { user, system } = process.threadCpuUsage(agentUse);
    ofSidecar.push(exactCpuMs(sidecar.pid) - sidecarMs);
    ofAgent.push((user + system) / 1000);
  }
  const status = readFileSync(`/proc/${sidecar.pid}/status`, 'utf8');
  sidecar.stop();
  return {
    'sidecar CPU ms': median(ofSidecar),
    'sidecar private MiB': Math.round(Number(/RssAnon:\s+(\d+)/.exec(status)?.[1]) / 1024),
    'agent CPU ms': median(ofAgent),
  };
}
