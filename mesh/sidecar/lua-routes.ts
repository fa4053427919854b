/** Attaches the scripts of the folder `lua` to the routes of the status listener. Each script says what it does. */
import { readFileSync } from 'node:fs';
import { typedConfig, type EnvoyMessage } from '../../envoy/messages.ts';
import { extension, setHeader } from './parts.ts';

export interface HttpProbe {
  readonly port: number;
  readonly usesTls?: boolean;
  readonly path: string;
  /** The headers that the probe sets itself, by lower-case name. Repeated values are joined by commas. */
  readonly ownHeaders: ReadonlyMap<string, string>;
  readonly isHook?: boolean;
}

type ScriptName = 'metrics' | 'probe';

/** Returns the filter that holds these scripts. It runs only the script that a route names. */
export function luaFilter(names: readonly ScriptName[]): EnvoyMessage {
  const sources = names.map((name) => [name, { inline_string: readScript(name) }] as const);
  return extension('filters.http.lua', 'Lua', { source_codes: Object.fromEntries(sources) });
}

/** Returns the fields that run `metrics.lua` on a route. */
export function metricsScriptRoute(): EnvoyMessage {
  // The script reads the text format, which Envoy sends unless the scraper asks for another.
  return { ...runScript('metrics'), request_headers_to_remove: ['accept'] };
}

/** Returns the fields that run `probe.lua` on the route of a probe or hook. */
export function probeScriptRoute(probe: HttpProbe, cluster: string): EnvoyMessage {
  const { port, path, usesTls = false, isHook = false } = probe;
  // The headers that may pass, each with its expected value, or with true if any value will do.
  const headers = new Map<string, string | true>(kubeletHeaders.map((name) => [name, true]));
  for (const [name, value] of probe.ownHeaders)
    headers.set(name === 'host' ? ':authority' : name, value);
  const scheme = usesTls ? 'https' : 'http';
  const route = runScript('probe', {
    probe: { cluster, scheme, port, path, headers: Object.fromEntries(headers) },
  });
  // The script fails a hook that the application did not answer. An HTTPS hook is left to pass, because the kubelet
  // would try it again in plaintext, and might succeed.
  if (!isHook || usesTls) return route;
  return { ...route, response_headers_to_add: [setHeader('sigil-flags', '%RESPONSE_FLAGS%')] };
}

const kubeletHeaders = ['user-agent', 'accept', 'accept-encoding'];

function runScript(name: ScriptName, context?: EnvoyMessage): EnvoyMessage {
  const type = 'envoy.extensions.filters.http.lua.v3.LuaPerRoute';
  const config = typedConfig(type, { name, filter_context: context });
  return { typed_per_filter_config: { 'envoy.filters.http.lua': config } };
}

const scripts = new Map<ScriptName, string>();

/** Returns a script without its comment lines and indentation, because the spec of every pod holds a copy. */
function readScript(name: ScriptName): string {
  const known = scripts.get(name);
  if (known !== undefined) return known;
  const script = readFileSync(new URL(`lua/${name}.lua`, import.meta.url), 'utf8')
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '' && !line.startsWith('--'))
    .join('\n');
  scripts.set(name, script);
  return script;
}
