/** Constant traffic in a test cluster. Each request is sent on a new connection, and times out after 10 s. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { text } from 'node:stream/consumers';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { spawnOn, type Deployment } from './deployment.ts';

interface LoadReport {
  readonly requests: number;
  readonly slowestMs: number;
  readonly failed: number;
  readonly failures: readonly string[];
}

/** Requests a URL from the first node until `stop` is called and at least `minRequests` were sent. */
export async function startTraffic(
  { cluster }: Deployment,
  url: string,
  perSecond: number,
  minRequests = 100,
) {
  const load = await spawnOn(cluster.node, 'load.ts', url, String(perSecond), String(minRequests));
  const output = text(load.stdout);
  return {
    async stop() {
      load.stdin.end();
      return JSON.parse((await output).trim().split('\n').at(-1) ?? '') as LoadReport;
    },
  };
}

/**
 * Runs `work` while 50 requests a second pass both sidecars of `manifests/example`, and asserts that none fails. With `url`, it
 * needs no API server.
 */
export async function underExampleTraffic(
  sigil: Deployment,
  work: () => Promise<void>,
  { url, minRequests }: { readonly url?: string; readonly minRequests?: number } = {},
): Promise<void> {
  // Several clusters share the cores, and the others must not starve the traffic.
  await setCpuWeight(sigil, 10_240);
  try {
    const traffic = await startTraffic(sigil, url ?? (await sigil.webUrl()), 50, minRequests);
    let report;
    try {
      await work();
    } finally {
      report = await traffic.stop();
    }
    assertNoFailedRequests(report);
  } finally {
    await setCpuWeight(sigil, 1_024);
  }
}

/** Asserts that no request failed. */
export function assertNoFailedRequests(report: LoadReport): void {
  console.log(`${report.requests} requests, the slowest in ${report.slowestMs} ms`);
  assert.deepEqual(
    { failed: report.failed, failures: report.failures },
    { failed: 0, failures: [] },
  );
}

/**
 * Sets the CPU weight of the cluster's nodes against everything else on the machine. A pod's own weight must stay as it is:
 * the kubelet reports it as the pod's request, and the scheduler would preempt the pod.
 */
async function setCpuWeight({ cluster }: Deployment, weight: number): Promise<void> {
  const script = join(import.meta.dirname, 'cluster/cgroup.sh');
  for (const { nsexec } of cluster.nodes)
    await promisify(execFile)(script, [dirname(nsexec), 'shares', String(weight)]);
}
