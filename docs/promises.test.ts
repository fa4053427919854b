import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parse } from 'yaml';
import { rotationTime } from '../agent/manager/rotation.ts';

const read = (path: string) => readFileSync(new URL(path, import.meta.url), 'utf8');

test('every alert that the pages on outages and metrics name is a shipped one', () => {
  const { groups } = parse(read('../observability/alerts/sigil.yml')) as {
    groups: { rules: { alert: string }[] }[];
  };
  const shipped = new Set(groups.flatMap(({ rules }) => rules.map(({ alert }) => alert)));
  const named = new Set((read('outages.md') + read('metrics.md')).match(/\bSigil[A-Z]\w+/g));
  assert.notEqual(named.size, 0);
  assert.deepEqual([...named.difference(shipped)], []);
});

test("every figure in the README's table stands in a table of the page on performance", () => {
  const cells = read('performance.md').match(/(?<=\| )\d[\d,.]*/g) ?? [];
  const measured = new Set(cells.flatMap((cell) => [cell, cell.replace(/\.[0-4]$/, '')]));
  const quoted = new Set(read('../README.md').match(/(?<=\| )\d[\d,.]*(?= (?:MiB|ms|µs))/g));
  assert.notEqual(quoted.size, 0);
  assert.deepEqual([...quoted.difference(measured)], []);
});

test("the manual's hours without a server follow from the chart's lifetime and the latest renewal", () => {
  const hourMs = 3_600_000;
  const ttl = /default_x509_svid_ttl = "(\d+)h"/.exec(read('../manifests/chart/files/server.conf'));
  const notAfterMs = Number(ttl?.[1]) * hourMs;
  const renewals = Array.from({ length: 1_000 }, (_, serial) =>
    rotationTime({ notBeforeMs: 0, notAfterMs, serialNumber: String(serial) }),
  );
  const hours = ((notAfterMs - Math.max(...renewals)) / hourMs).toFixed(1);
  assert.equal(/leaves at least (\d+\.\d)/.exec(read('outages.md'))?.[1], hours);
  assert.equal(/after about (\S+) hours/.exec(read('production.md'))?.[1], hours);
});
