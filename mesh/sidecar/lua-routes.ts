/** Attaches the scripts of the folder `lua` to a sidecar's routes. Each script says what it does. */
import { readFileSync } from 'node:fs';
import { typedConfig, type Extension } from '../../envoy/messages.ts';
import type { DataSource, LuaPerRoute, Route } from '../../proto/gen/envoy-config.js';
import { extension, setHeader } from './parts.ts';

export interface HttpProbe {
  readonly port: number;
  readonly usesTls?: boolean;
  readonly path: string;
  /** The headers that the probe sets itself, by lower-case name. Repeated values are joined by commas. */
  readonly ownHeaders: ReadonlyMap<string, string>;
  readonly isHook?: boolean;
  readonly isScrape?: boolean;
}

export type ScriptName = 'buffers' | 'close' | 'drain' | 'metrics' | 'probe';

/** Returns the filters that hold these scripts. They run only the script that a route names. */
export function luaFilters(names: readonly ScriptName[]): Extension[] {
  const sources = names.map(
    (name) => [name, { inline_string: readScript(name) } satisfies DataSource] as const,
  );
  return [
    // `probe.lua` waits for the whole body, and anybody can send one.
    extension('filters.http.buffer', 'Buffer', { max_request_bytes: 4_096 }),
    extension('filters.http.lua', 'Lua', { source_codes: Object.fromEntries(sources) }),
  ];
}

/** Returns the filter that runs `close.lua` for every response. */
export function closingFilter(): Extension {
  const source: DataSource = { inline_string: readScript('close') };
  return extension('filters.http.lua', 'Lua', { default_source_code: source });
}

/** Returns the fields that run `metrics.lua` on a route. */
export function metricsScriptRoute(): Route {
  // The script reads the text format, which Envoy sends unless the scraper asks for another.
  return { ...runScript('metrics'), request_headers_to_remove: ['accept'] };
}

/** Returns the fields that run `probe.lua` on the route of an HTTP probe, a hook or the scrape. */
export function httpScriptRoute(probe: HttpProbe, cluster: string): Route {
  const { port, path, usesTls = false, isHook = false } = probe;
  // A scrape's redirect is not followed.
  if (probe.isScrape) return probeScript({ patterns: scraperHeaders });
  const declared = probe.ownHeaders
    .entries()
    .map(([name, value]) => [name === 'host' ? ':authority' : name, value] as const);
  const route = probeScript({
    patterns: kubeletHeaders,
    declared: Object.fromEntries(declared),
    cluster,
    scheme: usesTls ? 'https' : 'http',
    port,
    path,
  });
  // The script fails a hook that the application did not answer. An HTTPS hook is left to pass, because the kubelet
  // would try it again in plaintext, and might succeed.
  if (!isHook || usesTls) return route;
  return { ...route, response_headers_to_add: [setHeader('sigil-flags', '%RESPONSE_FLAGS%')] };
}

/** Returns the fields that run `probe.lua` on the route of gRPC probes, which may ask only for these services. */
export function grpcScriptRoute(services: readonly string[]): Route {
  return probeScript({ patterns: grpcHeaders }, services.map(healthCheckBody));
}

/**
 * Returns a `grpc.health.v1.HealthCheckRequest` in gRPC's framing: a flag for compression, the length, and the message.
 * It is encoded by hand, because `sigil/testing` loads this file and has no protobuf library.
 */
function healthCheckBody(service: string): Buffer {
  const name = Buffer.from(service);
  const serviceField = 0x0a;
  const message = service
    ? Buffer.concat([Buffer.of(serviceField, ...varint(name.length)), name])
    : Buffer.of();
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(message.length, 1);
  return Buffer.concat([prefix, message]);
}

function varint(value: number): number[] {
  return value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...varint(value >>> 7)];
}

// The headers that may pass although the pod did not declare them, each with a Lua pattern for its value.
const kubeletHeaders = {
  'user-agent': '^kube%-%l+/[%w.+-]+$',
  accept: '^%*/%*$',
  'accept-encoding': '^gzip$',
};
const grpcHeaders = {
  'user-agent': '^kube%-probe/[%w.+-]+ grpc%-go/[%w.-]+$',
  'content-type': '^application/grpc$',
  te: '^trailers$',
  'grpc-timeout': '^%d+%a$',
};
/** Scrapers differ, negotiate the format, and may have to sign in. */
const words = '^[%w /.,;=*+_~()-]+$';
const scraperHeaders = {
  'user-agent': words,
  accept: words,
  'accept-encoding': words,
  authorization: words,
  'x-prometheus-scrape-timeout-seconds': '^[%d.]+$',
};

function probeScript(
  fields: LuaPerRoute['filter_context'],
  bodies: readonly Buffer[] = [Buffer.of()],
) {
  const allowed = bodies.map((body) => [`body ${body.toString('hex')}`, true] as const);
  const probe = { declared: {}, bodies: Object.fromEntries(allowed), ...fields };
  return runScript('probe', { probe });
}

/** Returns the fields that run a script on a route. */
export function runScript(name: ScriptName, context?: LuaPerRoute['filter_context']): Route {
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
    .map(withoutOptionalSpaces)
    .join('\n');
  scripts.set(name, script);
  return script;
}

/** Drops the spaces around `=` and `..` and after commas, but not inside strings. A number needs its space before `..`. */
function withoutOptionalSpaces(line: string): string {
  return line.replaceAll(/'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"| = |(?<!\d) \.\. |, /g, (found) =>
    found.trim(),
  );
}
