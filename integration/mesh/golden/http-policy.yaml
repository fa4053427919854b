# Written by npm run generate:golden. "= POD/…/NAME" stands for an equal part, at its first place.
# Warning: new bytes in a served listener close the connections of running sidecars when their agent is upgraded.
arguments: = strict/arguments
bootstrap:
  node:
    metadata: {identity: spiffe://example.test/ns/shop/sa/orders, trustDomain: example.test, fetchTimeout: 0s, httpPorts: "8080", signals: blocks}
  admin:
    address: {pipe: {path: "@sigil-proxy"}}
    allow_paths:
    - {exact: /stats/prometheus?usedonly}
    - {exact: /config_dump?resource=dynamic_active_secrets}
    - {exact: /config_dump?resource=dynamic_listeners}
    - {exact: /config_dump?resource=dynamic_active_clusters}
    - {exact: /config_dump?mask=ecds_filters}
    - {exact: /healthcheck/fail?RANDOM}
  stats_flush_on_admin: true
  watchdogs: {main_thread_watchdog: {miss_timeout: 60s, megamiss_timeout: 60s}, worker_watchdog: {miss_timeout: 60s, megamiss_timeout: 60s}}
  deferred_stat_options: {enable_deferred_creation_stats: true}
  overload_manager: = strict/overload_manager
  memory_allocator_manager: {bytes_to_release: 16777216}
  bootstrap_extensions: = strict/bootstrap_extensions
  dynamic_resources: = strict/dynamic_resources
  static_resources:
    listeners:
    - name: inbound
      address: {socket_address: {address: 0.0.0.0, port_value: 15006}}
      additional_addresses: = strict/inbound/additional_addresses
      freebind: true
      per_connection_buffer_limit_bytes: 131072
      tcp_keepalive: {keepalive_time: 15, keepalive_interval: 5, keepalive_probes: 30}
      socket_options: [{level: 1, name: 7, int_value: 212992}]
      listener_filters: = strict/inbound/listener_filters
      listener_filters_timeout: 13s
      continue_on_listener_filters_timeout: true
      filter_chains:
      - {name: loop}
      - name: mesh 8080
        transport_socket: = strict/inbound/mesh/tls
        transport_socket_connect_timeout: 30s
        filters:
        - = strict/inbound/mesh/set_filter_state
        - name: envoy.filters.network.http_connection_manager
          typed_config:
            "@type": type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
            stream_idle_timeout: 0s
            max_request_headers_kb: 128
            request_headers_timeout: 10s
            delayed_close_timeout: 0s
            server_header_transformation: PASS_THROUGH
            upgrade_configs: [{upgrade_type: websocket}]
            http_protocol_options: = strict/outbound/pooled#2/http_connection_manager/http_protocol_options
            http2_protocol_options: {initial_stream_window_size: 393216, initial_connection_window_size: 2147483647, max_concurrent_streams: 16384}
            proxy_100_continue: true
            common_http_protocol_options: {max_headers_count: 1000, idle_timeout: 2592000s}
            stream_flush_timeout: 2592000s
            generate_request_id: false
            stat_prefix: in_http
            route_config:
              request_headers_to_add: [{header: {key: sigilcaller, value: "%FILTER_STATE(sigil.caller:PLAIN)%"}, append_action: OVERWRITE_IF_EXISTS_OR_ADD}]
              virtual_hosts:
              - name: application
                domains: ["*"]
                routes:
                - match: {safe_regex: {regex: "(?i).*((/|%2f|%5c)(\\.|%2e){1,2}(;|%3b|%2f|%5c)|(%2f|%5c)(\\.|%2e){1,2}(/|$)|%25(2e|2f|5c)).*"}}
                  direct_response: {status: 400}
                - match: {prefix: /}
                  route: {cluster: grants, timeout: 0s, retry_policy: {retry_on: "connect-failure,refused-stream,reset-before-request", num_retries: 10}}
            http_filters:
            - = strict/outbound/pooled#2/http_connection_manager/lua
            - name: envoy.filters.http.lua
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.filters.http.lua.v3.Lua
                default_source_code:
                  inline_string: |-
                    function envoy_on_response(response)
                    if (response:headers():get('connection') or ''):lower():find('close') then
                    response:streamInfo():drainConnectionUponCompletion()
                    end
                    end
            - name: http_policy
              config_discovery: {config_source: = strict/lds_config, type_urls: [type.googleapis.com/envoy.extensions.filters.http.rbac.v3.RBAC]}
            - name: envoy.filters.http.header_mutation
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.filters.http.header_mutation.v3.HeaderMutation
                mutations: {request_trailers_mutations: [{remove: sigilcaller}, {remove: x-forwarded-client-cert}]}
            - = strict/outbound/pooled#2/http_connection_manager/router
            local_reply_config:
              mappers:
              - filter:
                  extension_filter:
                    name: envoy.access_loggers.filters.cel
                    typed_config:
                      "@type": type.googleapis.com/envoy.extensions.access_loggers.filters.cel.v3.ExpressionFilter
                      expression: response.code_details.startsWith('rbac_access_denied') && request.protocol != 'HTTP/2'
                body_format_override:
                  text_format_source:
                    inline_string: |
                      sigil: no policy lets %FILTER_STATE(sigil.caller:PLAIN)% make this request on port %DOWNSTREAM_LOCAL_PORT%
                headers_to_add: [{header: {key: connection, value: close}, append_action: OVERWRITE_IF_EXISTS_OR_ADD}]
              - filter:
                  extension_filter:
                    name: envoy.access_loggers.filters.cel
                    typed_config:
                      "@type": type.googleapis.com/envoy.extensions.access_loggers.filters.cel.v3.ExpressionFilter
                      expression: response.code_details.startsWith('rbac_access_denied') && request.headers['content-type'] in ['application/grpc','application/grpc+proto']
                body_format_override: = http-policy/inbound/mesh 8080/http_connection_manager/body_format_override
              - filter:
                  extension_filter:
                    name: envoy.access_loggers.filters.cel
                    typed_config:
                      "@type": type.googleapis.com/envoy.extensions.access_loggers.filters.cel.v3.ExpressionFilter
                      expression: response.code_details.startsWith('rbac_access_denied') && true
                body: {inline_string: ""}
                headers_to_add:
                - header: {key: sigil-denied, value: "sigil: no policy lets %FILTER_STATE(sigil.caller:PLAIN)% make this request on port %DOWNSTREAM_LOCAL_PORT%"}
                  append_action: OVERWRITE_IF_EXISTS_OR_ADD
              - filter: {response_flag_filter: {flags: [UF, UC]}}
                headers_to_add: [{header: {key: connection, value: close}, append_action: OVERWRITE_IF_EXISTS_OR_ADD}]
            normalize_path: true
            merge_slashes: true
            path_with_escaped_slashes_action: KEEP_UNCHANGED
            early_header_mutation_extensions:
            - name: envoy.http.early_header_mutation.header_mutation
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.http.early_header_mutation.header_mutation.v3.HeaderMutation
                mutations: [{append: {header: {key: x-forwarded-proto, value: http}, append_action: ADD_IF_ABSENT}}]
            access_log:
            - name: envoy.access_loggers.grpc
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.access_loggers.grpc.v3.TcpGrpcAccessLogConfig
                common_config:
                  log_name: denied_request
                  grpc_service: {envoy_grpc: {cluster_name: sigil_agent}}
                  custom_tags:
                  - {tag: call, value: "%FILTER_STATE(sigil.call:PLAIN)%"}
                  - {tag: own_id, value: "%FILTER_STATE(sigil.own_id:PLAIN)%"}
                  - {tag: request, value: "%REQ(:METHOD)% %PATH(NQ:PATH)%"}
              filter:
                and_filter:
                  filters:
                  - {log_type_filter: {types: [DownstreamEnd]}}
                  - metadata_filter:
                      matcher: {filter: envoy.filters.http.rbac, path: [{key: enforced_engine_result}], value: {string_match: {exact: denied}}}
                      match_if_key_not_found: false
            - name: envoy.access_loggers.grpc
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.access_loggers.grpc.v3.TcpGrpcAccessLogConfig
                common_config:
                  log_name: audited_request
                  grpc_service: {envoy_grpc: {cluster_name: sigil_agent}}
                  custom_tags: = http-policy/inbound/mesh 8080/http_connection_manager/grpc/custom_tags
              filter:
                and_filter:
                  filters:
                  - {log_type_filter: {types: [DownstreamEnd]}}
                  - metadata_filter:
                      matcher: {filter: envoy.filters.http.rbac, path: [{key: shadow_engine_result}], value: {string_match: {exact: denied}}}
                      match_if_key_not_found: false
            - name: envoy.access_loggers.grpc
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.access_loggers.grpc.v3.TcpGrpcAccessLogConfig
                common_config:
                  log_name: rejected_request
                  grpc_service: {envoy_grpc: {cluster_name: sigil_agent}}
                  custom_tags:
                  - {tag: call, value: "%FILTER_STATE(sigil.call:PLAIN)%"}
                  - {tag: own_id, value: "%FILTER_STATE(sigil.own_id:PLAIN)%"}
                  - {tag: reason, value: "%RESPONSE_CODE% %RESPONSE_CODE_DETAILS%"}
              filter:
                and_filter:
                  filters:
                  - {log_type_filter: {types: [DownstreamEnd]}}
                  - {status_code_filter: {comparison: {op: GE, value: {default_value: 400}}}}
                  - extension_filter:
                      name: envoy.access_loggers.filters.cel
                      typed_config:
                        "@type": type.googleapis.com/envoy.extensions.access_loggers.filters.cel.v3.ExpressionFilter
                        expression: response.code != 503 && !response.code_details.matches('^(via_upstream|rbac_)')
            - name: envoy.access_loggers.grpc
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.access_loggers.grpc.v3.TcpGrpcAccessLogConfig
                common_config:
                  log_name: open_request
                  grpc_service: {envoy_grpc: {cluster_name: sigil_agent}}
                  custom_tags: = http-policy/inbound/mesh 8080/http_connection_manager/grpc/custom_tags
              filter: {log_type_filter: {types: [DownstreamTunnelSuccessfullyEstablished, DownstreamPeriodic]}}
            - name: envoy.access_loggers.stats
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.access_loggers.stats.v3.Config
                stats_scope: {prefix: sigil, max_counters: 2000, max_histograms: 200}
                counters:
                - stat:
                    name: requests
                    tags:
                    - {name: caller, value_format: "%FILTER_STATE(sigil.caller:PLAIN)%"}
                    - {name: status, value_format: "%RESPONSE_CODE%"}
                    - {name: grpc_status, value_format: "%GRPC_STATUS_NUMBER%"}
                  value_fixed: 1
                histograms:
                - stat: {name: request_ms, tags: [{name: caller, value_format: "%FILTER_STATE(sigil.caller:PLAIN)%"}]}
                  unit: Milliseconds
                  value_format: "%DURATION%"
              filter: {log_type_filter: {types: [DownstreamEnd]}}
            access_log_options: {flush_log_on_tunnel_successfully_established: true, access_log_flush_interval: 60s}
      - = strict/inbound/mesh
      filter_chain_matcher:
        matcher_list:
          matchers:
          - = strict/inbound/matchers.0
          - predicate:
              and_matcher:
                predicate:
                - single_predicate:
                    input: {name: call, typed_config: {"@type": type.googleapis.com/envoy.extensions.matching.common_inputs.network.v3.DestinationPortInput}}
                    value_match: {safe_regex: {google_re2: {}, regex: "8080"}}
                - = strict/inbound/predicate#2
            on_match: {action: {name: chain, typed_config: {"@type": type.googleapis.com/google.protobuf.StringValue, value: mesh 8080}}}
          - = strict/inbound/matchers.1
      access_log: = strict/inbound/access_log
    - = strict/outbound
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
                - match: {path: /drain/RANDOM}
                  route: {cluster: admin, prefix_rewrite: /healthcheck/fail?RANDOM}
                  typed_per_filter_config: {envoy.filters.http.lua: {"@type": type.googleapis.com/envoy.extensions.filters.http.lua.v3.LuaPerRoute, name: drain}}
            http_filters:
            - = strict/status/http_connection_manager/buffer
            - name: envoy.filters.http.lua
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.filters.http.lua.v3.Lua
                source_codes:
                  buffers: = strict/status/http_connection_manager/lua/buffers
                  metrics: = strict/status/http_connection_manager/lua/metrics
                  drain:
                    inline_string: |-
                      function envoy_on_request(request)
                      request:headers():replace(':method','POST')
                      end
            - = strict/outbound/pooled#2/http_connection_manager/router
      per_connection_buffer_limit_bytes: 16777216
    clusters: = strict/clusters
served:
  listeners:
  - name: grants
    version: |
      served
      plaintext@10.1.0.0/16 8000-8100;
      spiffe://example.test/ns/shop/sa/job 8080;
      spiffe://example.test/ns/shop/sa/web 8080;
    sha256: f9cf31c638848a10
    resource:
      name: grants
      filter_chains:
      - {name: nobody}
      - = policy/grants/grants/plaintext@10.1.0.0/16 8000-8100;
      - {filters: = strict/grants#2/grants/plaintext /filters, name: spiffe://example.test/ns/shop/sa/job 8080;}
      - = policy/grants/grants/spiffe://example.test/ns/shop/sa/web 8080;
      per_connection_buffer_limit_bytes: 131072
      listener_filters: = strict/grants#2/grants/listener_filters
      access_log: = strict/grants#2/grants/access_log
      internal_listener: {}
      stat_prefix: grants
      filter_chain_matcher:
        matcher_tree:
          input: {name: call, typed_config: {"@type": type.googleapis.com/envoy.extensions.matching.common_inputs.network.v3.FilterStateInput, key: sigil.call}}
          prefix_match_map:
            map:
              nobody: {action: {name: chain, typed_config: {"@type": type.googleapis.com/google.protobuf.StringValue, value: nobody}}}
              spiffe://example.test/ns/shop/sa/job 8080;:
                action: {name: chain, typed_config: {"@type": type.googleapis.com/google.protobuf.StringValue, value: spiffe://example.test/ns/shop/sa/job 8080;}}
              spiffe://example.test/ns/shop/sa/web 8080;: = policy/grants/grants/spiffe://example.test/ns/shop/sa/web 8080;#2
        on_no_match: = policy/grants/grants/on_no_match
  clusters: []
  filters:
  - = strict/application#2
  - = strict/enforcement
  - = strict/inspection
  - name: http_policy
    version: rZ2GgJwlV8ezFcBt
    sha256: 14e4ddf51a0369ae
    resource:
      name: http_policy
      typed_config:
        "@type": type.googleapis.com/envoy.extensions.filters.http.rbac.v3.RBAC
        rules:
          policies:
            rule 0:
              principals: [{filter_state: {key: sigil.caller, string_match: {exact: spiffe://example.test/ns/shop/sa/web}}}]
              permissions: [{and_rules: {rules: [{or_rules: {rules: [{destination_port: 8080}]}}, {any: true}]}}]
            rule 1:
              principals:
              - and_ids:
                  ids: [{filter_state: {key: sigil.caller, string_match: {exact: plaintext}}}, {direct_remote_ip: {address_prefix: 10.1.0.0, prefix_len: 16}}]
              permissions: [{and_rules: {rules: [{or_rules: {rules: [{destination_port_range: {start: 8000, end: 8101}}]}}, {any: true}]}}]
            rule 2:
              principals: [{filter_state: {key: sigil.caller, string_match: {exact: spiffe://example.test/ns/shop/sa/job}}}]
              permissions:
              - and_rules:
                  rules:
                  - {any: true}
                  - or_rules:
                      rules:
                      - and_rules:
                          rules:
                          - {or_rules: {rules: [{header: {name: :method, string_match: {exact: GET}}}]}}
                          - {or_rules: {rules: [{url_path: {path: {exact: /api}}}, {url_path: {path: {prefix: /api/}}}]}}
                          - not_rule: {or_rules: {rules: [{url_path: {path: {contains: "%2f", ignore_case: true}}}, {url_path: {path: {contains: "%5c", ignore_case: true}}}]}}
                      - and_rules:
                          rules:
                          - {any: true}
                          - and_rules:
                              rules:
                              - uri_template:
                                  name: envoy.path.match.uri_template.uri_template_matcher
                                  typed_config: {"@type": type.googleapis.com/envoy.extensions.path.match.uri_template.v3.UriTemplateMatchConfig, path_template: /orders/*}
                              - {not_rule: {url_path: {path: {contains: /;}}}}
                          - = http-policy/http_policy/http_policy/rules.2
  - = permissive/destinations
  - = policy/pod_networks
  - = permissive/pooled
rules: = strict/rules
