import type { OwnIdentity } from '../../common/http/prometheus-listener.ts';
import type { Bundle } from '../../common/spiffe/bundle.ts';
import type { AgentContext } from '../context.ts';
import type { Manager } from '../manager/manager.ts';
import type { Serving } from '../serving.ts';

/** Follows the agent's own X509-SVID and its bundles, for a listener that serves TLS with them. */
export function ownIdentity(
  { run }: AgentContext,
  manager: Manager,
  serving: Serving,
): OwnIdentity {
  let bundles: readonly Bundle[] = [];
  run({
    async run(signal) {
      for await (const latest of manager.bundles(signal)) bundles = latest;
    },
  });
  return {
    svid() {
      const { state } = serving;
      if (state.kind !== 'active') throw serving.reason();
      return { chainDer: state.svid.chainDer, keyPair: state.svid.key.keyPair() };
    },
    bundleOf: (name) => bundles.find(({ trustDomain }) => trustDomain === name),
  };
}
