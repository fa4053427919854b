/**
 * Lets an early answer reach an HTTP/1 client that is still sending its request.
 *
 * Envoy closes the connection after such an answer, and closing a socket with unread data resets
 * it. Envoy's own remedy, `delayed_close_timeout`, is off. So this filter holds back the end of the
 * answer for a moment, during which Envoy reads and discards the rest of the request.
 */
import type { Cluster } from '../proto/gen/envoy-config.js';
import { limits } from './http-options.ts';
import { extension } from './messages.ts';

/** No name in a bootstrap's options can have a plus sign, so this one is free. */
const pause = 'sigil+pause';

/**
 * Every bootstrap with `earlyAnswerFilter` needs this cluster. A script can wait only for a call,
 * so it makes one that fails and is repeated until its timeout. Nothing can listen on this path.
 */
export const pauseCluster: Cluster = {
  name: pause,
  ...limits,
  load_assignment: {
    cluster_name: pause,
    endpoints: [{ lb_endpoints: [{ endpoint: { address: { pipe: { path: '/dev/null' } } } }] }],
  },
};

// A server's body passes before the pause, which delays only answers without one and Envoy's own.
// The pause is short for a request that needs little time. To Envoy, a request that offers an
// upgrade never ends, also without a body.
const script = `function envoy_on_request(request)
  local info, headers = request:streamInfo(), request:headers()
  local length = tonumber(headers:get('content-length') or '')
  local bodiless = not length and (headers:get(':method') == 'GET' or headers:get('upgrade'))
  if bodiless or info:protocol() == 'HTTP/2' then return end
  info:dynamicMetadata():set('sigil.upload', 'pause_ms', length and length <= 65536 and 250 or 1000)
  for _ in request:bodyChunks() do end
  request:streamInfo():dynamicMetadata():set('sigil.upload', 'pause_ms', 0)
end
local function pause_ms(response)
  return (response:streamInfo():dynamicMetadata():get('sigil.upload') or {}).pause_ms or 0
end
function envoy_on_response(response)
  if pause_ms(response) == 0 then return end
  for _ in response:bodyChunks() do end
  local ms = pause_ms(response)
  if ms == 0 then return end
  response:httpCall('${pause}', { [':method'] = 'GET', [':path'] = '/', [':authority'] = 'pause',
    ['x-envoy-retry-on'] = 'connect-failure', ['x-envoy-max-retries'] = '99' }, '', ms)
end`;

/** Must be the first filter, to see a request that another one answers. Every pod holds the script, so it loses its indentation. */
export const earlyAnswerFilter = extension('filters.http.lua', 'Lua', {
  default_source_code: { inline_string: script.replaceAll(/^ +/gm, '') },
});
