import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryFolder } from '../../testkit/temporary-folder.ts';
import { projectRoot } from '../harness/project.ts';
import type { Deployment } from '../kubernetes/deployment.ts';

/**
 * Scrapes the pods of server and agent as Prometheus would. Then asserts with promtool whether a shipped alert would
 * fire after ten minutes and after an hour, if nothing changed.
 */
export async function assertAlert(sigil: Deployment, name: string, isFiring = true): Promise<void> {
  const samples = [
    ...(await scrape(sigil, 'sigil-server')),
    ...(await scrape(sigil, 'sigil-agent')),
  ];
  const test = {
    interval: '1m',
    input_series: samples.map(([series, value]) => ({ series, values: `${value}+0x60` })),
    promql_expr_test: ['10m', '60m'].map((time) => ({
      expr: `group(ALERTS{alertname=~"${name}",alertstate="firing"})`,
      eval_time: time,
      exp_samples: isFiring ? [{ labels: '{}', value: 1 }] : [],
    })),
  };
  const path = join(temporaryFolder(), 'test.json');
  const rules = join(projectRoot, 'observability/alerts/sigil.yml');
  writeFileSync(path, JSON.stringify({ rule_files: [rules], tests: [test] }));
  const promtool = execFileSync('bash', [join(projectRoot, 'scripts/setup-promtool.sh')]);
  execFileSync(promtool.toString().trim(), ['test', 'rules', path], {
    encoding: 'utf8',
    stdio: 'pipe',
  });
}

async function scrape(sigil: Deployment, job: string): Promise<[series: string, value: number][]> {
  const addresses = await sigil.follow(
    `kubectl -n sigil get pods -l app.kubernetes.io/name=${job} -o jsonpath={.items[*].status.podIP}`,
  );
  const samples: [string, number][] = [];
  for (const address of addresses.match(/\S+/g) ?? []) {
    const target = `job="${job}",instance="${address}"`;
    const text = await sigil.follow(`curl -sfm 3 http://${address}:9988/metrics`).catch(() => '');
    samples.push([`up{${target}}`, Number(text !== '')]);
    for (const [, metric = '', labels = '', value] of text.matchAll(
      /^(spire_\w+)(?:{(.*)})? ([\d.]+)$/gm,
    )) {
      // The clock of promtool starts at 0.
      const offset = metric.endsWith('_timestamp_seconds') ? Date.now() / 1000 : 0;
      if (!metric.endsWith('_bucket'))
        samples.push([`${metric}{${target},${labels}}`, Number(value) - offset]);
    }
  }
  return samples;
}
