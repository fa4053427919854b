import { readFileSync } from 'node:fs';

/**
 * The files of this folder that query metrics. The folder holds the alert rules and dashboards;
 * every metric that they name must exist in the code, and every alert must have a unit test.
 */
export const queryFiles = [
  'alerts/sigil.yml',
  'grafana/dashboards/sigil-agent.json',
  'grafana/dashboards/sigil-mesh.json',
  'grafana/dashboards/sigil-server.json',
] as const;

/**
 * Returns the agent or server metrics that a file of this folder names, without the `_bucket`
 * suffix.
 */
export function metricsNamedIn(file: string, program: 'agent' | 'server'): readonly string[] {
  const text = readFileSync(new URL(file, import.meta.url), 'utf8');
  const names = text.matchAll(new RegExp(`\\bspire_${program}_[a-z0-9_]+`, 'g'));
  return [...new Set([...names].map(([name]) => name.replace(/_bucket$/, '')))].sort();
}
