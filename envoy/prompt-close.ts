/**
 * Keeps the long `delayed_close_timeout` from delaying closes that a client waits for.
 *
 * During that timeout Envoy reads nothing and sends no FIN, until the client closes. It skips the
 * wait only if the request is complete and marked as the connection's last.
 */
import type { HttpConnectionManager } from '../proto/gen/envoy-config.js';
import { durationOf, extension } from './messages.ts';

// A mark that is set after the response's headers have left closes nothing by itself. Older Envoys
// lack the function.
const script = `function envoy_on_response(response)
  if response:streamInfo():protocol() == 'HTTP/2' then return end
  for _ in response:bodyChunks() do
    local info = response:streamInfo()
    if info.drainConnectionUponCompletion then info:drainConnectionUponCompletion() end
    return
  end
end`;

/** Closes an HTTP/1 client's connection at once if the server breaks off a response's body. */
export const promptCloseFilter = extension('filters.http.lua', 'Lua', {
  default_source_code: { inline_string: script },
});

/** Above the time for which common clients keep an idle connection, such as Go's 90 seconds. */
const maxDrainMs = 100_000;
const defaultDrainMs = 5_000;

/** An upstream's idle connections close before the peer's drain ends. */
export const upstreamIdleTimeout = durationOf(maxDrainMs - 10_000);

/**
 * Returns the drain time of a listener whose connections last `maxDurationMs`. While a connection
 * drains, a response tells the client to close it. Afterwards, a request on it would hang.
 */
export function drainAfter(maxDurationMs: number): HttpConnectionManager {
  const drainMs = maxDurationMs === 0 ? maxDrainMs : Math.min(maxDurationMs, maxDrainMs);
  return { drain_timeout: durationOf(Math.max(drainMs, defaultDrainMs)) };
}
