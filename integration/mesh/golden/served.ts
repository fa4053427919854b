import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { Directory } from '../../../mesh/destinations/directory.ts';
import { Table } from '../../../mesh/destinations/table.ts';
import { sidecar } from '../../../mesh/sidecar/sidecar.ts';
import { findRecord } from '../../../mesh/webhook/pod-spec.ts';
import type { DeltaSource } from '../../../mesh/xds/delta-stream.ts';
import { InboundSession } from '../../../mesh/xds/inbound-session.ts';
import { OutboundSession } from '../../../mesh/xds/outbound-session.ts';
import type { Messages } from '../../../proto/gen/envoy-config.js';
import { envoy } from '../../../proto/gen/envoy-mesh.js';
import { decodeMessage } from '../../../testkit/envoy/decode-message.ts';
import { FakeClock } from '../../../testkit/fake-clock.ts';
import type { GoldenPod } from './pods.ts';

/** Returns what an agent serves to the pod's sidecar: each resource decoded, with its version and the hash of its bytes. */
export function servedTo({ pod, rows = [], fetched = [] }: GoldenPod) {
  const { mode, identity, httpPorts, isFederated = false } = findRecord(pod) ?? assert.fail();
  const [table, trustDomain, ignore] = [new Table(), 'example.test', () => undefined];
  const deps = { table, tableAgeMs: () => 0, clock: new FakeClock(), onStateChange: ignore };
  const inbound = new InboundSession('shop', deps, ignore);
  const outbound = new OutboundSession('shop', new Directory(table, ignore), deps, ignore);
  table.change(rows);
  const own = { identity, trustDomain, fetchTimeout: mode === 'strict' ? '0s' : '15s' } as const;
  const target = {
    httpPorts,
    isFederated,
    wasSelected: false,
    isInjected: true,
    ownDomain: isFederated ? trustDomain : undefined,
    labels: () => ({}),
  };
  const { podNetworks, expiringPodNetworks } = sidecar.filters;
  return {
    listeners: receive(inbound.grants(target)),
    clusters: [
      ...receive(outbound.prefetchedClusters(own)),
      ...receive(outbound.fetchedClusters(own), fetched),
    ],
    filters: [
      inbound.applicationFilter(),
      inbound.enforcementFilter(),
      inbound.inspectionFilter(),
      ...(httpPorts.length > 0 ? [inbound.httpPolicyFilter(target)] : []),
      outbound.destinationsFilter(),
      outbound.podNetworksFilter(mode === 'strict' ? podNetworks : expiringPodNetworks),
      outbound.pools.filter(),
    ].flatMap((source) => receive(source)),
  };
}

/** Asks for a source's resources and acknowledges them, as Envoy does. */
function receive(source: DeltaSource, names: readonly string[] = []) {
  const { DeltaDiscoveryRequest: Request } = envoy.extract;
  source.onRequest?.(new Request({ resource_names_subscribe: names }));
  const { resources } = source.desired(new Map()) ?? assert.fail('nothing is served');
  source.onResponse?.('1');
  source.onRequest?.(new Request({ response_nonce: '1' }));
  const type = source.typeUrl.replace(/.*\//, '') as keyof Messages;
  return [...resources].map(([name, resource]) => ({
    name,
    version: resource.version,
    sha256: hash('sha256', resource.encode()).slice(0, 16),
    resource: decodeMessage(type, resource.encode()),
  }));
}
