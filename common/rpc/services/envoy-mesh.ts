import { envoy } from '../../../proto/gen/envoy-mesh.js';
import { bidi, rawCodec } from './method.ts';

export const deltaListeners = bidi(
  'envoy.service.listener.v3.ListenerDiscoveryService/DeltaListeners',
  envoy.extract.DeltaDiscoveryRequest,
  rawCodec,
);

/** Envoy streams and expects no answer. */
export const streamAccessLogs = bidi(
  'envoy.service.accesslog.v3.AccessLogService/StreamAccessLogs',
  envoy.extract.StreamAccessLogsMessage,
  rawCodec,
);
