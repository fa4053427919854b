/**
 * The Lua script that gives a probe or hook the result that the kubelet would get from the application itself.
 *
 * The kubelet follows redirects, but their targets have no route in the sidecar, and a route would open them to anybody.
 * So the sidecar follows them, and answers with only the last status. It drops all headers that a kubelet would not
 * send, because an application may redirect to a path that it reads from one, such as `Referer`. Envoy routes nothing
 * without `x-forwarded-proto`, so the route removes that one.
 */
import { typedConfig, type EnvoyMessage } from '../../envoy/messages.ts';

export interface HttpProbe {
  readonly port: number;
  readonly usesTls?: boolean;
  readonly path: string;
  /** The lower-case names of the headers that the probe sets itself. */
  readonly ownHeaders: readonly string[];
  readonly isHook?: boolean;
}

/** The kubelet fails a probe whose tenth answer is still a redirect. */
const maxRequests = 10;

const script = `
local function resolve(base, target)
  if target:find('^%?') then target = base:match('^[^?]*') .. target
  elseif not target:find('^/') then target = base:match('^[^?]*/') .. target end
  local path, query = target:gsub(' ', '%%20'):match('^([^?#]*)([^#]*)')
  local segments = {}
  for segment in path:gsub('/%.%.?$', '%0/'):gmatch('/([^/]*)') do
    if segment == '..' then table.remove(segments) elseif segment ~= '.' then table.insert(segments, segment) end
  end
  return '/' .. table.concat(segments, '/') .. query
end
function envoy_on_request(request)
  local allowed, kept, dropped = request:filterContext():get('probe').headers, {}, {}
  for name, value in pairs(request:headers()) do
    if allowed[name] then kept[name] = kept[name] and kept[name] .. ', ' .. value or value
    elseif not name:find('^:') and name ~= 'x-forwarded-proto' then table.insert(dropped, name) end
  end
  for _, name in ipairs(dropped) do request:headers():remove(name) end
  kept[':method'] = 'GET'
  request:streamInfo():dynamicMetadata():set('probe', 'headers', kept)
end
function envoy_on_response(response)
  local probe, info, answer = response:filterContext():get('probe'), response:streamInfo(), response:headers()
  local status, location, flags = answer:get(':status'), answer:get('location'), answer:get('sigil-flags')
  answer:remove('location')
  answer:remove('sigil-flags')
  if flags and flags ~= '-' then
    answer:replace(':status', '302')
    return answer:add('location', '%the sidecar got no answer from the application')
  end
  local headers, host = info:dynamicMetadata():get('probe').headers, info:downstreamLocalAddress():match('^(.*):')
  local own = host .. ':' .. probe.port
  headers[':path'], headers[':authority'] = probe.path, headers[':authority'] or own
  for requests = 1, ${maxRequests} do
    if not (location and status:find('^30[12378]')) then return end
    local scheme, authority, rest = location:match('^(%a*):?//([^/?#]*)(.*)')
    if scheme then
      if scheme ~= '' and scheme:lower() ~= probe.scheme then return end
      if authority ~= own and authority .. (probe.scheme == 'http' and ':80' or ':443') ~= own then return end
      headers[':path'], headers[':authority'], location = '/', authority, rest
    end
    if requests == ${maxRequests} then return answer:replace(':status', '508') end
    headers[':path'] = resolve(headers[':path'], location)
    local got = response:httpCall(probe.cluster, headers, '', {timeout_ms = 0, send_xff = false})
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
  const headers = ['user-agent', 'accept', 'accept-encoding', ...probe.ownHeaders].map(
    (name) => [name === 'host' ? ':authority' : name, true] as const,
  );
  const scheme = usesTls ? 'https' : 'http';
  return {
    typed_per_filter_config: {
      'envoy.filters.http.lua': typedConfig('envoy.extensions.filters.http.lua.v3.LuaPerRoute', {
        name: 'probe',
        filter_context: {
          probe: { cluster, scheme, port, path, headers: Object.fromEntries(headers) },
        },
      }),
    },
    // Any status passes a hook, so the script fails an unanswered one with a malformed redirect. Not so with TLS: there
    // the kubelet would try again in plaintext, and might succeed.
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
