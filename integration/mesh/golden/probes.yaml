# Written by npm run generate:golden. "= POD/…/NAME" stands for an equal part, at its first place.
# Warning: new bytes in a served listener close the connections of running sidecars when their agent is upgraded.
arguments: = strict/arguments
bootstrap:
  node: {metadata: {identity: spiffe://example.test/ns/shop/sa/orders, trustDomain: example.test, fetchTimeout: 0s, httpPorts: "", signals: blocks}}
  admin: = strict/admin
  stats_flush_on_admin: true
  watchdogs: {main_thread_watchdog: {miss_timeout: 60s, megamiss_timeout: 60s}, worker_watchdog: {miss_timeout: 60s, megamiss_timeout: 60s}}
  deferred_stat_options: {enable_deferred_creation_stats: true}
  overload_manager: = strict/overload_manager
  memory_allocator_manager: {bytes_to_release: 16777216}
  bootstrap_extensions: = strict/bootstrap_extensions
  dynamic_resources: = strict/dynamic_resources
  static_resources:
    listeners:
    - = strict/inbound
    - = strict/outbound
    - name: door_2
      address: {socket_address: {address: 0.0.0.0, port_value: 15022}}
      additional_addresses: [{address: {socket_address: {address: "::", port_value: 15022}}}]
      freebind: true
      filter_chains:
      - filters:
        - name: envoy.filters.network.http_connection_manager
          typed_config:
            "@type": type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
            stat_prefix: door_2
            stream_idle_timeout: 0s
            request_headers_timeout: 10s
            generate_request_id: false
            scheme_header_transformation: {match_upstream: true}
            route_config:
              virtual_hosts:
              - name: door_2
                domains: ["*"]
                routes:
                - match:
                    path: /grpc.health.v1.Health/Check
                    headers: [{name: :method, string_match: {exact: POST}}, {name: :path, string_match: {exact: /grpc.health.v1.Health/Check}}]
                  route:
                    cluster: door_2
                    timeout: 0s
                    host_rewrite: "%CEL(destination.address.startsWith('[') ? '[' : '')%%DOWNSTREAM_LOCAL_ADDRESS_WITHOUT_PORT%%CEL(destination.address.startsWith('[') ? ']' : '')%:9000"
                  request_headers_to_remove: [x-forwarded-proto]
                  typed_per_filter_config:
                    envoy.filters.http.lua:
                      "@type": type.googleapis.com/envoy.extensions.filters.http.lua.v3.LuaPerRoute
                      name: probe
                      filter_context:
                        probe:
                          declared: {}
                          bodies: {body 0000000000: true}
                          patterns: {user-agent: "^kube%-probe/[%w.+-]+ grpc%-go/[%w.-]+$", content-type: ^application/grpc$, te: ^trailers$, grpc-timeout: ^%d+%a$}
            http_filters:
            - = strict/status/http_connection_manager/buffer
            - name: envoy.filters.http.lua
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.filters.http.lua.v3.Lua
                source_codes:
                  probe:
                    inline_string: |-
                      local maxRequests=10
                      local function resolve(base,target)
                      local path,query=target:match('^([^?#]*)([^#]*)')
                      if path == '' and query == '' then
                      return base
                      elseif path == '' then
                      path=base:match('^[^?]*')
                      elseif not path:find('^/') then
                      path=base:match('^[^?]*/')..path
                      end
                      path=path:gsub('[^%w_!%%&-;=@%[%]~$]',function(byte)
                      return ('%%%02X'):format(byte:byte())
                      end)
                      local segments={}
                      for segment in path:gsub('/%.%.?$','%0/'):gmatch('/([^/]*)') do
                      if segment == '..' then
                      table.remove(segments)
                      elseif segment ~= '.' then
                      table.insert(segments,segment)
                      end
                      end
                      return '/'..table.concat(segments,'/')..query
                      end
                      local function failHook(answer,reason)
                      answer:replace(':status','302')
                      answer:add('location','%'..reason)
                      end
                      local function follow(location,headers,own)
                      local scheme,rest=location:match('^(%a[%w+.-]*):(.*)')
                      if scheme and (scheme:lower() ~= headers[':scheme'] or not rest:find('^//')) then
                      return false
                      end
                      local authority,path=(rest or location):match('^//([^/?#]*)(.*)')
                      if not authority then
                      headers[':path']=resolve(headers[':path'],location)
                      return true
                      end
                      local defaultPort=headers[':scheme'] == 'http' and ':80' or ':443'
                      headers[':path'],headers[':authority']=resolve('/',path),authority
                      return authority == own or authority..defaultPort == own
                      end
                      local function bodyOf(request)
                      local body=request:body()
                      local bytes=body and body:getBytes(0,body:length()) or ''
                      return (bytes:gsub('.',function(byte)
                      return ('%02x'):format(byte:byte())
                      end))
                      end
                      function envoy_on_request(request)
                      local probe=request:filterContext():get('probe')
                      if not probe.bodies['body '..bodyOf(request)] or request:trailers() then
                      return request:respond({ [':status']='400' },'sigil: the pod declared no such request\n')
                      end
                      local given,names=request:headers(),{}
                      given:replace(':path',given:get(':path'):match('^[^?]*'))
                      for name in pairs(given) do
                      table.insert(names,name)
                      end
                      local kept,isGenuine={ [':method']='GET' },true
                      for _,name in ipairs(names) do
                      local value,declared,pattern=given:get(name),probe.declared[name],probe.patterns[name]
                      local isRequired=name:find('^:') or name == 'x-forwarded-proto'
                      if declared and value ~= declared then
                      isGenuine=false
                      if isRequired then
                      given:replace(name,declared)
                      else
                      given:remove(name)
                      end
                      elseif value and (declared or pattern and value:find(pattern)) then
                      kept[name]=value
                      elseif not isRequired then
                      given:remove(name)
                      end
                      end
                      if isGenuine and probe.cluster then
                      request:streamInfo():dynamicMetadata():set('probe','headers',kept)
                      end
                      end
                      function envoy_on_response(response)
                      local probe,info,answer=response:filterContext():get('probe'),response:streamInfo(),response:headers()
                      local status,location=answer:get(':status'),answer:get('location')
                      local hookFlags=answer:get('sigil-flags')
                      answer:remove('location')
                      answer:remove('sigil-flags')
                      if hookFlags and hookFlags:find('U[FCR]') then
                      return failHook(answer,'the sidecar got no answer from the application')
                      end
                      local headers=(info:dynamicMetadata():get('probe') or {}).headers
                      if not headers then
                      return
                      end
                      local own=info:downstreamLocalAddress():match('^.*:')..probe.port
                      headers[':scheme'],headers[':path'],headers[':authority']=probe.scheme,probe.path,headers[':authority'] or own
                      for requests=1,maxRequests do
                      if (location or '') == '' or not status:find('^30[12378]') or not follow(location,headers,own) then
                      return
                      elseif requests == maxRequests and hookFlags then
                      return failHook(answer,'too many redirects')
                      elseif requests == maxRequests then
                      return answer:replace(':status','508')
                      end
                      local got=response:httpCall(probe.cluster,headers,nil,{ timeout_ms=0,send_xff=false })
                      status,location=got[':status'],got.location
                      answer=response:headers()
                      if not status:find('^3') then
                      answer:replace(':status',status:find('^2') and '200' or status)
                      end
                      end
                      end
            - = strict/outbound/pooled#2/http_connection_manager/router
    - name: status
      address: {socket_address: {address: 0.0.0.0, port_value: 15021}}
      additional_addresses: [{address: {socket_address: {address: "::", port_value: 15021}}}]
      freebind: true
      filter_chains:
      - filters:
        - name: envoy.filters.network.http_connection_manager
          typed_config:
            "@type": type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
            stat_prefix: status
            stream_idle_timeout: 0s
            request_headers_timeout: 10s
            generate_request_id: false
            scheme_header_transformation: {match_upstream: true}
            route_config:
              virtual_hosts:
              - name: status
                domains: ["*"]
                routes:
                - {match: {path: /ready}, direct_response: {status: 200}}
                - = strict/status/http_connection_manager/status/routes.1
                - match:
                    path: /probe/app/readinessProbe
                    headers: [{name: :method, string_match: {exact: GET}}, {name: :path, string_match: {exact: /probe/app/readinessProbe}}]
                  route:
                    cluster: door_1
                    prefix_rewrite: /ready
                    timeout: 0s
                    host_rewrite: "%CEL(destination.address.startsWith('[') ? '[' : '')%%DOWNSTREAM_LOCAL_ADDRESS_WITHOUT_PORT%%CEL(destination.address.startsWith('[') ? ']' : '')%:8443"
                  request_headers_to_remove: [x-forwarded-proto]
                  typed_per_filter_config:
                    envoy.filters.http.lua:
                      "@type": type.googleapis.com/envoy.extensions.filters.http.lua.v3.LuaPerRoute
                      name: probe
                      filter_context:
                        probe:
                          declared: {}
                          bodies: {"body ": true}
                          patterns: {user-agent: "^kube%-%l+/[%w.+-]+$", accept: ^%*/%*$, accept-encoding: ^gzip$}
                          cluster: door_1
                          scheme: https
                          port: 8443
                          path: /ready
                - match:
                    path: /probe/app/preStop
                    headers: [{name: :method, string_match: {exact: GET}}, {name: :path, string_match: {exact: /probe/app/preStop}}]
                  route:
                    cluster: door_3
                    prefix_rewrite: /stop
                    timeout: 0s
                    host_rewrite: "%CEL(destination.address.startsWith('[') ? '[' : '')%%DOWNSTREAM_LOCAL_ADDRESS_WITHOUT_PORT%%CEL(destination.address.startsWith('[') ? ']' : '')%:8080"
                  request_headers_to_remove: [x-forwarded-proto]
                  typed_per_filter_config:
                    envoy.filters.http.lua:
                      "@type": type.googleapis.com/envoy.extensions.filters.http.lua.v3.LuaPerRoute
                      name: probe
                      filter_context:
                        probe:
                          declared: {}
                          bodies: {"body ": true}
                          patterns: {user-agent: "^kube%-%l+/[%w.+-]+$", accept: ^%*/%*$, accept-encoding: ^gzip$}
                          cluster: door_3
                          scheme: http
                          port: 8080
                          path: /stop
                  response_headers_to_add: [{header: {key: sigil-flags, value: "%RESPONSE_FLAGS%"}, append_action: OVERWRITE_IF_EXISTS_OR_ADD}]
                - match: {path: /application/metrics, headers: [{name: :method, string_match: {exact: GET}}]}
                  route:
                    cluster: door_4
                    prefix_rewrite: /metrics
                    timeout: 0s
                    host_rewrite: "%CEL(destination.address.startsWith('[') ? '[' : '')%%DOWNSTREAM_LOCAL_ADDRESS_WITHOUT_PORT%%CEL(destination.address.startsWith('[') ? ']' : '')%:9090"
                  request_headers_to_remove: [x-forwarded-proto]
                  typed_per_filter_config:
                    envoy.filters.http.lua:
                      "@type": type.googleapis.com/envoy.extensions.filters.http.lua.v3.LuaPerRoute
                      name: probe
                      filter_context:
                        probe:
                          declared: {}
                          bodies: {"body ": true}
                          patterns:
                            user-agent: ^[%w /.,;=*+_~()-]+$
                            accept: ^[%w /.,;=*+_~()-]+$
                            accept-encoding: ^[%w /.,;=*+_~()-]+$
                            authorization: ^[%w /.,;=*+_~()-]+$
                            x-prometheus-scrape-timeout-seconds: ^[%d.]+$
            http_filters:
            - = strict/status/http_connection_manager/buffer
            - name: envoy.filters.http.lua
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.filters.http.lua.v3.Lua
                source_codes:
                  buffers: = strict/status/http_connection_manager/lua/buffers
                  metrics: = strict/status/http_connection_manager/lua/metrics
                  probe: = probes/door_2/http_connection_manager/lua/probe
            - name: envoy.filters.http.health_check
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.filters.http.health_check.v3.HealthCheck
                pass_through_mode: false
                headers: [{name: :path, string_match: {exact: /probe/app/startupProbe}}]
                cluster_min_healthy_percentages: {door_0: {value: 100}}
            - = strict/outbound/pooled#2/http_connection_manager/router
      per_connection_buffer_limit_bytes: 16777216
    clusters:
    - = strict/sigil_agent
    - = strict/grants
    - = strict/passthrough
    - = strict/sigil+pause
    - = strict/application
    - = strict/application_as_client
    - {name: admin, load_assignment: {cluster_name: admin, endpoints: [{lb_endpoints: [{endpoint: {address: {pipe: {path: "@sigil-proxy"}}}}]}]}}
    - name: door_0
      load_assignment: {cluster_name: door_0, endpoints: [{lb_endpoints: [{endpoint: {address: {socket_address: {address: 10.244.0.2, port_value: 8080}}}}]}]}
      health_checks:
      - tcp_health_check: {}
        timeout: 3s
        interval: 1s
        no_traffic_interval: 1s
        no_traffic_healthy_interval: 10s
        healthy_threshold: 1
        unhealthy_threshold: 1
    - name: door_1
      load_assignment: {cluster_name: door_1, endpoints: [{lb_endpoints: [{endpoint: {address: {socket_address: {address: 10.244.0.2, port_value: 8443}}}}]}]}
      typed_extension_protocol_options:
        envoy.extensions.upstreams.http.v3.HttpProtocolOptions:
          "@type": type.googleapis.com/envoy.extensions.upstreams.http.v3.HttpProtocolOptions
          common_http_protocol_options: {max_requests_per_connection: 1}
          auto_config: {http_protocol_options: {allow_chunked_length: true}}
      transport_socket:
        name: envoy.transport_sockets.tls
        typed_config:
          "@type": type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.UpstreamTlsContext
          common_tls_context:
            tls_params:
              tls_maximum_protocol_version: TLSv1_3
              cipher_suites: [ECDHE]
              ecdh_curves: [X25519, P-256, P-384, P-521, X25519MLKEM768]
              signature_algorithms:
              - ed25519
              - ecdsa_secp256r1_sha256
              - rsa_pss_rsae_sha256
              - rsa_pkcs1_sha256
              - ecdsa_secp384r1_sha384
              - rsa_pss_rsae_sha384
              - rsa_pkcs1_sha384
              - ecdsa_secp521r1_sha512
              - rsa_pss_rsae_sha512
              - rsa_pkcs1_sha512
    - name: door_2
      load_assignment: {cluster_name: door_2, endpoints: [{lb_endpoints: [{endpoint: {address: {socket_address: {address: 10.244.0.2, port_value: 9000}}}}]}]}
      typed_extension_protocol_options: = strict/sigil_agent/typed_extension_protocol_options
    - name: door_3
      load_assignment: {cluster_name: door_3, endpoints: [{lb_endpoints: [{endpoint: {address: {socket_address: {address: 10.244.0.2, port_value: 8080}}}}]}]}
      typed_extension_protocol_options:
        envoy.extensions.upstreams.http.v3.HttpProtocolOptions:
          "@type": type.googleapis.com/envoy.extensions.upstreams.http.v3.HttpProtocolOptions
          common_http_protocol_options: {max_requests_per_connection: 1}
          explicit_http_config: {http_protocol_options: {allow_chunked_length: true}}
    - name: door_4
      load_assignment: {cluster_name: door_4, endpoints: [{lb_endpoints: [{endpoint: {address: {socket_address: {address: 10.244.0.2, port_value: 9090}}}}]}]}
      typed_extension_protocol_options: = probes/door_3/typed_extension_protocol_options
served: {listeners: = strict/listeners#2, clusters: [], filters: = policy/filters}
rules:
- = strict/sigil_zone
- name: sigil
  parts:
  - table inet sigil; delete table inet sigil; table inet sigil {
  - = strict/sigil/chain outbound
  - = strict/sigil/chain as_client
  - = strict/sigil/chain leaving
  - = strict/sigil/chain to_sidecar
  - set has_sent { typeof ct id; flags dynamic, timeout; timeout 150ms; size 65536; }
  - |-
    chain delay_reset {
    tcp flags & rst != 0 ct id @has_sent drop
    tcp flags & psh != 0 update @has_sent { ct id }
    }
  - set unmarked4 { type ipv4_addr; flags dynamic, timeout; timeout 1d; size 65536; }
  - set unmarked6 { type ipv6_addr; flags dynamic, timeout; timeout 1d; size 65536; }
  - |-
    chain inbound {
    type nat hook prerouting priority -101
    fib daddr type != local return
    meta l4proto != tcp return
    iifname != lo ip daddr 127.0.0.0/8 drop
    tcp dport 15020 redirect to :15021
    tcp dport { 15006, 15021 } return
    tcp dport { 15022 } return
    ip ttl 160-192 goto inspected
    ip6 hoplimit 160-192 goto inspected
    tcp window 61453 goto inspected
    ip saddr @unmarked4 goto inspected
    ip6 saddr @unmarked6 goto inspected
    tcp dport != { 0 } goto inspected
    }
  - = strict/sigil/chain inspected
  - |-
    chain uninspected {
    type nat hook prerouting priority -99
    fib daddr type != local return
    meta l4proto != tcp return
    iifname != lo ip daddr 127.0.0.0/8 drop
    tcp dport 15020 redirect to :15021
    tcp dport { 15006, 15021 } return
    tcp dport { 15022 } return
    meta l4proto tcp socket transparent 0-1 ip daddr 10.244.0.2 redirect to :15039
    meta l4proto tcp socket transparent 0-1 ip6 saddr { 2000::/4, fc00::/7 } ip6 daddr fd00::2 redirect to :15039
    meta l4proto tcp socket transparent 0-1 redirect to :15037
    meta l4proto tcp redirect to :15020
    }
  - = strict/sigil/chain arriving
  - = strict/sigil/chain learn
  - |-
    chain refuse_closed {
    socket transparent 0-1 return
    meta l4proto tcp reject with tcp reset
    }
    }
- = strict/sigil_guard
- = strict/sigil_failures
