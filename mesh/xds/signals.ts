import { encodeMessage } from '../../envoy/encode-message.ts';
import { policySignal, signalCluster } from '../sidecar/rule-signals.ts';
import { sidecar } from '../sidecar/sidecar.ts';
import type { DeltaSource } from './delta-stream.ts';
import { versionOf } from './resources.ts';
import type { Session } from './session.ts';

const name = sidecar.clusters.signals;

/** Adds the cluster of `mesh/sidecar/rule-signals.ts` to a source of clusters, while one of the signals of `kinds` is due. */
export function withSignals(
  source: DeltaSource,
  kinds: readonly string[],
  { inbound, outbound }: Session,
): DeltaSource {
  return {
    ...source,
    desired(held) {
      const others = new Map(held);
      others.delete(name);
      const desired = source.desired(others);
      const addresses = [
        ...(kinds.includes('policy') && inbound.hasPolicy ? [policySignal] : []),
        ...(kinds.includes('blocks') ? outbound.findBlocked().keys() : []),
      ].sort();
      if (desired === undefined || addresses.length === 0) return desired;
      const resources = new Map(desired.resources).set(name, {
        version: versionOf(addresses),
        encode: () =>
          encodeMessage('envoy.config.cluster.v3.Cluster', signalCluster(name, addresses)),
      });
      return { ...desired, resources };
    },
  };
}
