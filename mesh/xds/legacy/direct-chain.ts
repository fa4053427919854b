import { encodeMessage } from '../../../envoy/encode-message.ts';
import { anyIdentity } from '../../policy/grants.ts';
import type { DeltaSource } from '../delta-stream.ts';
import type { InboundSession } from '../inbound-session.ts';

const name = 'mesh direct';
/** The version of the chain that an agent of 0.3 served to a pod without a policy. It leads straight to the application. */
const toApplication = 'to application';

/**
 * Serves the filter chain that a sidecar of 0.3 asks for, and without which it does not start. No new connection takes
 * that chain, so it is empty.
 *
 * A running sidecar may still carry connections on the chain of its previous agent. They share the grant for every mTLS
 * caller, so that chain stays for as long as the grant has one. Replacing it closes them.
 */
export function legacyDirectChain(inbound: InboundSession): DeltaSource {
  return {
    typeUrl: 'type.googleapis.com/envoy.config.listener.v3.FilterChain',
    desired(held) {
      const isKept = held.get(name) === toApplication && !inbound.hasClosed(anyIdentity);
      const chain = {
        version: isKept ? toApplication : 'empty',
        encode: () => encodeMessage('envoy.config.listener.v3.FilterChain', { name }),
      };
      return { resources: new Map([[name, chain]]) };
    },
  };
}
