-- Runs on the routes of probes, hooks and the scrape, which anybody may call without mTLS. It has two jobs.
--
-- It lets only the request that the pod declared reach the application: no other header, and no other body.
--
-- It gives an HTTP probe or hook the result that the kubelet would get from the application itself. The kubelet follows
-- redirects, but their targets have no route in the sidecar, and a route would open them to anybody. So the sidecar follows
-- them, and reveals only the last status. It follows nothing for a caller that changed one of the probe's own headers.
--
-- Each route passes its request in the filter context; see ../lua-routes.ts.

-- The kubelet fails a probe whose tenth answer is still a redirect.
local maxRequests = 10

-- Returns the path and query to which a relative redirect leads from the path `base` (RFC 3986, section 5.2).
local function resolve(base, target)
  local path, query = target:match('^([^?#]*)([^#]*)')
  if path == '' and query == '' then
    return base
  elseif path == '' then
    path = base:match('^[^?]*')
  elseif not path:find('^/') then
    path = base:match('^[^?]*/') .. path
  end
  path = path:gsub('[^%w_!%%&-;=@%[%]~$]', function(byte)
    return ('%%%02X'):format(byte:byte())
  end)
  local segments = {}
  for segment in path:gsub('/%.%.?$', '%0/'):gmatch('/([^/]*)') do
    if segment == '..' then
      table.remove(segments)
    elseif segment ~= '.' then
      table.insert(segments, segment)
    end
  end
  return '/' .. table.concat(segments, '/') .. query
end

-- Any status passes a hook, so only a malformed redirect can fail one. A URL cannot start with a percent sign
-- and a word. The kubelet quotes it in its event.
local function failHook(answer, reason)
  answer:replace(':status', '302')
  answer:add('location', '%' .. reason)
end

-- Points `headers` at the target of a redirect. Returns false if that is not on the probed port, whose address is `own`.
local function follow(location, headers, own)
  local scheme, rest = location:match('^(%a[%w+.-]*):(.*)')
  if scheme and (scheme:lower() ~= headers[':scheme'] or not rest:find('^//')) then
    return false
  end
  local authority, path = (rest or location):match('^//([^/?#]*)(.*)')
  if not authority then
    headers[':path'] = resolve(headers[':path'], location)
    return true
  end
  local defaultPort = headers[':scheme'] == 'http' and ':80' or ':443'
  headers[':path'], headers[':authority'] = resolve('/', path), authority
  return authority == own or authority .. defaultPort == own
end

-- Returns the request's body in hexadecimal digits. An earlier filter has limited its size.
local function bodyOf(request)
  local body = request:body()
  local bytes = body and body:getBytes(0, body:length()) or ''
  return (bytes:gsub('.', function(byte)
    return ('%02x'):format(byte:byte())
  end))
end

function envoy_on_request(request)
  local probe = request:filterContext():get('probe')
  if not probe.bodies['body ' .. bodyOf(request)] or request:trailers() then
    return request:respond({ [':status'] = '400' }, 'sigil: the pod declared no such request\n')
  end

  local given, names = request:headers(), {}
  -- A scraper's query is dropped. The route adds the one that the pod declared.
  given:replace(':path', given:get(':path'):match('^[^?]*'))
  for name in pairs(given) do
    table.insert(names, name)
  end
  local kept, isGenuine = { [':method'] = 'GET' }, true
  for _, name in ipairs(names) do
    local value, declared, pattern = given:get(name), probe.declared[name], probe.patterns[name]
    -- Envoy routes nothing without these. The route matches or replaces them.
    local isRequired = name:find('^:') or name == 'x-forwarded-proto'
    if declared and value ~= declared then
      isGenuine = false
      if isRequired then
        given:replace(name, declared)
      else
        given:remove(name)
      end
    elseif value and (declared or pattern and value:find(pattern)) then
      kept[name] = value
    elseif not isRequired then
      given:remove(name)
    end
  end

  -- Redirects are followed with these headers, and only if they are stored.
  if isGenuine and probe.cluster then
    request:streamInfo():dynamicMetadata():set('probe', 'headers', kept)
  end
end

function envoy_on_response(response)
  local probe, info, answer = response:filterContext():get('probe'), response:streamInfo(), response:headers()
  local status, location = answer:get(':status'), answer:get('location')
  -- Only the route of a hook adds this header, which holds Envoy's response flags.
  local hookFlags = answer:get('sigil-flags')
  -- The target of a redirect has no route here.
  answer:remove('location')
  answer:remove('sigil-flags')
  -- These flags say that the connection to the application failed (UF), was closed (UC) or was reset (UR).
  if hookFlags and hookFlags:find('U[FCR]') then
    return failHook(answer, 'the sidecar got no answer from the application')
  end

  local headers = (info:dynamicMetadata():get('probe') or {}).headers
  if not headers then
    return
  end
  local own = info:downstreamLocalAddress():match('^.*:') .. probe.port
  headers[':scheme'], headers[':path'], headers[':authority'] = probe.scheme, probe.path, headers[':authority'] or own

  for requests = 1, maxRequests do
    if (location or '') == '' or not status:find('^30[12378]') or not follow(location, headers, own) then
      return
    elseif requests == maxRequests and hookFlags then
      return failHook(answer, 'too many redirects')
    elseif requests == maxRequests then
      return answer:replace(':status', '508')
    end
    local got = response:httpCall(probe.cluster, headers, nil, { timeout_ms = 0, send_xff = false })
    status, location = got[':status'], got.location
    answer = response:headers()
    if not status:find('^3') then
      answer:replace(':status', status:find('^2') and '200' or status)
    end
  end
end
