import type { VirtualHost } from '../proto/gen/envoy-config.js';
import { extension } from './messages.ts';

// The patterns take the whole authority, so a longer host does not match.
const script = `function envoy_on_response(response)
  local api = response:filterContext():get('api')
  local function own(before, origin)
    if origin:lower():gsub(':443$', '') == 'https://' .. api.authority then return before .. 'http://127.0.0.1:' .. api.port end
  end
  for name, before in pairs({ location = '^(%s*)', link = '(<)' }) do
    local value = response:headers():get(name)
    if value then response:headers():replace(name, (value:gsub(before .. '(%a+://[^/?#>]+)', own))) end
  end
end`;

/** Points an API's own origin in `Location` and `Link` at the loopback port, where a call gets the token. */
export const linksFilter = extension('filters.http.lua', 'Lua', {
  default_source_code: { inline_string: script },
});

/** Returns the fields that tell `linksFilter` both origins. So a bootstrap holds the script once for all APIs. */
export function linksSettings(authority: string, port: number): VirtualHost {
  const { typed_config } = extension('filters.http.lua', 'LuaPerRoute', {
    filter_context: { api: { authority, port } },
  });
  return { typed_per_filter_config: { [linksFilter.name]: typed_config } };
}
