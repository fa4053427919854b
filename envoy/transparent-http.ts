/**
 * The settings with which HTTP ports, pools and `envoy bootstrap` pass HTTP on as unchanged as
 * Envoy can. docs/mesh-http.md lists what still differs. Envoy 1.28 knows every field here, so one
 * that needs a newer Envoy belongs in `mesh/sidecar/http-settings.ts`.
 */
import type {
  Cluster,
  Http1ProtocolOptions,
  HttpConnectionManager,
  HttpProtocolOptions,
  UpstreamsHttpHttpProtocolOptions,
} from '../proto/gen/envoy-config.js';
import { managerSettings } from './http-options.ts';
import { extension, typedConfig } from './messages.ts';

/** For both directions. */
export const transparentHttp1: Http1ProtocolOptions = {
  enable_trailers: true,
  header_key_format: {
    stateful_formatter: extension(
      'http.header_formatters.preserve_case',
      'PreserveCaseFormatterConfig',
      { forward_reason_phrase: true },
    ),
  },
};

/** Envoy checks a method only when it reads one, and logs a warning for each use of that field. */
export const transparentHttp1FromClients: Http1ProtocolOptions = {
  ...transparentHttp1,
  ...managerSettings.http_protocol_options,
  allow_custom_methods: true,
};

export const maxHeaders = 1_000;
export const maxResponseHeadersKb = 1_024;

/** Returns a connection manager's fields. `protocolOptions` extend its `common_http_protocol_options`. */
export function transparentSettings(protocolOptions: HttpProtocolOptions): HttpConnectionManager {
  return {
    ...managerSettings,
    proxy_100_continue: true,
    http_protocol_options: transparentHttp1FromClients,
    common_http_protocol_options: {
      max_headers_count: maxHeaders,
      ...protocolOptions,
    },
  };
}

/** Returns the fields that give a cluster these `HttpProtocolOptions`. */
export function httpOptions(fields: UpstreamsHttpHttpProtocolOptions): Cluster {
  const type = 'envoy.extensions.upstreams.http.v3.HttpProtocolOptions';
  return { typed_extension_protocol_options: { [type]: typedConfig(type, fields) } };
}
