/**
 * The Lua script that gives a probe or hook the result that the kubelet would get from the application itself.
 *
 * The kubelet follows redirects, but their targets have no route in the sidecar, and a route would open them to anybody.
 * So the sidecar follows them, and reveals only the last status. An application may build a redirect from a header such
 * as `Referer`. The script therefore drops the headers that a kubelet would not send, and follows nothing for a caller
 * that changed one of the probe's own. Envoy routes nothing without `x-forwarded-proto`, so the route removes that one.
 */
import { typedConfig, type EnvoyMessage } from '../../envoy/messages.ts';

export interface HttpProbe {
  readonly port: number;
  readonly usesTls?: boolean;
  readonly path: string;
  /** The headers that the probe sets itself, by lower-case name. Repeated values are joined by commas. */
  readonly ownHeaders: ReadonlyMap<string, string>;
  readonly isHook?: boolean;
}

/** The kubelet fails a probe whose tenth answer is still a redirect. */
const maxRequests = 10;

const script = `
local function resolve(base, target)
  local path, query = target:match('^([^?#]*)([^#]*)')
  if path == '' and query == '' then return base end
  if path == '' then path = base:match('^[^?]*') elseif not path:find('^/') then path = base:match('^[^?]*/') .. path end
  path = path:gsub("[^%w_!%%&-;=@%[%]~$]", function(byte) return ('%%%02X'):format(byte:byte()) end)
  local segments = {}
  for segment in path:gsub('/%.%.?$', '%0/'):gmatch('/([^/]*)') do
    if segment == '..' then table.remove(segments) elseif segment ~= '.' then table.insert(segments, segment) end
  end
  return '/' .. table.concat(segments, '/') .. query
end
local function failHook(answer, reason)
  answer:replace(':status', '302')
  answer:add('location', '%' .. reason)
end
function envoy_on_request(request)
  local allowed, given, dropped = request:filterContext():get('probe').headers, request:headers(), {}
  for name in pairs(given) do
    if not (allowed[name] or name:find('^:') or name == 'x-forwarded-proto') then table.insert(dropped, name) end
  end
  for _, name in ipairs(dropped) do given:remove(name) end
  local kept = {[':method'] = 'GET'}
  for name, value in pairs(allowed) do
    kept[name] = given:get(name)
    if kept[name] and value ~= true and value ~= kept[name] then return end
  end
  request:streamInfo():dynamicMetadata():set('probe', 'headers', kept)
end
function envoy_on_response(response)
  local probe, info, answer = response:filterContext():get('probe'), response:streamInfo(), response:headers()
  local status, location, hookFlags = answer:get(':status'), answer:get('location'), answer:get('sigil-flags')
  answer:remove('location')
  answer:remove('sigil-flags')
  if hookFlags and hookFlags:find('U[FCR]') then return failHook(answer, 'the sidecar got no answer from the application') end
  local headers = (info:dynamicMetadata():get('probe') or {}).headers
  if not headers then return end
  local own = info:downstreamLocalAddress():match('^.*:') .. probe.port
  headers[':scheme'], headers[':path'], headers[':authority'] = probe.scheme, probe.path, headers[':authority'] or own
  for requests = 1, ${maxRequests} do
    if (location or '') == '' or not status:find('^30[12378]') then return end
    local scheme, rest = location:match('^(%a[%w+.-]*):(.*)')
    if scheme and (scheme:lower() ~= probe.scheme or not rest:find('^//')) then return end
    local authority, path = (rest or location):match('^//([^/?#]*)(.*)')
    if authority then
      if authority ~= own and authority .. (probe.scheme == 'http' and ':80' or ':443') ~= own then return end
      headers[':path'], headers[':authority'], location = '/', authority, path
    end
    if requests == ${maxRequests} then
      if hookFlags then return failHook(answer, 'too many redirects') end
      return answer:replace(':status', '508')
    end
    headers[':path'] = resolve(headers[':path'], location)
    local got = response:httpCall(probe.cluster, headers, nil, {timeout_ms = 0, send_xff = false})
    status, location = got[':status'], got.location
    answer = response:headers()
    if not status:find('^3') then answer:replace(':status', status:find('^2') and '200' or status) end
  end
end`;

/** The fields that give a Lua filter this script. Every pod holds a copy, so it has no indentation. */
export const probeScript: EnvoyMessage = {
  source_codes: { probe: { inline_string: script.replaceAll(/\n */g, '\n') } },
};

/** Returns the fields that run the script on the route of a probe. */
export function probeScriptRoute(probe: HttpProbe, cluster: string): EnvoyMessage {
  const { port, path, usesTls = false, isHook = false } = probe;
  // The headers that may pass, each with its expected value, or with true if any value will do.
  const headers = [
    ...['user-agent', 'accept', 'accept-encoding'].map((name) => [name, true] as const),
    ...probe.ownHeaders
      .entries()
      .map(([name, value]) => [name === 'host' ? ':authority' : name, value] as const),
  ];
  const scheme = usesTls ? 'https' : 'http';
  return {
    typed_per_filter_config: {
      'envoy.filters.http.lua': typedConfig('envoy.extensions.filters.http.lua.v3.LuaPerRoute', {
        name: 'probe',
        filter_context: {
          probe: {
            cluster,
            scheme,
            port,
            path,
            headers: Object.fromEntries<string | true>(headers),
          },
        },
      }),
    },
    // Any status passes a hook, so the script fails an unanswered one with a malformed redirect. An HTTPS hook is
    // left to pass, because the kubelet would try it again in plaintext, and might succeed.
    ...(isHook &&
      !usesTls && {
        response_headers_to_add: [
          {
            header: { key: 'sigil-flags', value: '%RESPONSE_FLAGS%' },
            append_action: 'OVERWRITE_IF_EXISTS_OR_ADD',
          },
        ],
      }),
  };
}
