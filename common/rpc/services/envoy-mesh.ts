import { envoy } from '../../../proto/gen/envoy-mesh.js';
import { bidi, rawCodec } from './method.ts';

export const deltaListeners = bidi(
  'envoy.service.listener.v3.ListenerDiscoveryService/DeltaListeners',
  envoy.extract.DeltaDiscoveryRequest,
  rawCodec,
);

export const deltaClusters = bidi(
  'envoy.service.cluster.v3.ClusterDiscoveryService/DeltaClusters',
  envoy.extract.DeltaDiscoveryRequest,
  rawCodec,
);

export const deltaExtensionConfigs = bidi(
  'envoy.service.extension.v3.ExtensionConfigDiscoveryService/DeltaExtensionConfigs',
  envoy.extract.DeltaDiscoveryRequest,
  rawCodec,
);

export const deltaAggregated = bidi(
  'envoy.service.discovery.v3.AggregatedDiscoveryService/DeltaAggregatedResources',
  envoy.extract.DeltaDiscoveryRequest,
  rawCodec,
);

/** Envoy streams messages and expects no response. */
export const streamAccessLogs = bidi(
  'envoy.service.accesslog.v3.AccessLogService/StreamAccessLogs',
  envoy.extract.StreamAccessLogsMessage,
  rawCodec,
);
