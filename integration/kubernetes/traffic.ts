/** Constant traffic in a test cluster. Each request is sent on a new connection, and times out after 10 s. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { spawnOn, type Deployment } from './deployment.ts';

interface LoadReport {
  readonly requests: number;
  readonly slowestMs: number;
  readonly failed: number;
  readonly failures: readonly string[];
}

/** Requests a URL from the first node until `stop`. */
export async function startTraffic({ cluster }: Deployment, url: string, perSecond: number) {
  const load = await spawnOn(cluster.node, 'load.ts', url, String(perSecond));
  const output = text(load.stdout);
  return {
    async stop() {
      load.stdin.end();
      return JSON.parse((await output).trim().split('\n').at(-1) ?? '') as LoadReport;
    },
  };
}

/** Sends 50 requests a second through both sidecars of `manifests/example`. With `url`, it needs no API server. */
export async function startExampleTraffic(sigil: Deployment, url?: string) {
  for (const { nsexec } of sigil.cluster.nodes)
    await promisify(execFile)(nsexec, ['bash', '-euc', favourExamplePods]);
  return startTraffic(sigil, url ?? (await sigil.webUrl()), 50);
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
 * Gives the example's pods the weight of a large CPU request. Several clusters share the cores, and with the example's own
 * requests, the pods that a test starts would starve the traffic.
 */
const favourExamplePods = `shopt -s nullglob
  for pod in /sys/fs/cgroup/cpu*/kubepods/burstable/pod*/; do
    [ -e $pod/cpu.shares ] || continue
    for pid in $(cat $pod/*/cgroup.procs </dev/null 2>/dev/null); do
      if grep -qs /app/envoy.yaml /proc/$pid/cmdline; then echo 10240 >$pod/cpu.shares; fi
    done
  done`;
