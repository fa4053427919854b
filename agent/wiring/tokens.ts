import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { AgentContext } from '../context.ts';
import { Tokens } from '../tokens/tokens.ts';
import type { Identities } from './identities.ts';

export function startTokens(context: AgentContext, { jwtSvids, manager }: Identities): Tokens {
  const { clock, config, lifecycle, log, metrics } = context;
  return new Tokens({
    sources: config.sds.tokens,
    fetchJwtSvid: (spiffeId, audience) => {
      const entry = Iterator.from(manager.entries()).find(
        (one) => one.spiffeId === spiffeId && !one.storeSvid,
      );
      if (entry === undefined) throw new SpiffeError('NOT_FOUND', `no entry has ${spiffeId}`);
      return jwtSvids.fetch(entry, [audience]);
    },
    clock,
    log: log.child({ subsystem_name: 'endpoints' }),
    metrics,
    signal: lifecycle.signal,
  });
}
