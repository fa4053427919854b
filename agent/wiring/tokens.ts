import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { ServedMethod } from '../../common/rpc/contract.ts';
import { serveUnary } from '../../common/rpc/serve.ts';
import { rawCodec, unary } from '../../common/rpc/services/method.ts';
import { tokenMetadata } from '../../common/spiffe/token-source.ts';
import type { AgentContext } from '../context.ts';
import { keyIdOf } from '../manager/jwt-svids.ts';
import { Tokens } from '../tokens/tokens.ts';
import type { Identities } from './identities.ts';
import type { Workloads } from './workloads.ts';

export function startTokens(
  context: AgentContext,
  { changes, jwtSvids, manager }: Identities,
): Tokens {
  const { clock, config, lifecycle, log, metrics } = context;
  const tokens = new Tokens({
    sources: config.sds.tokens,
    fetchJwtSvid: async (spiffeId, audience) => {
      const entry = Iterator.from(manager.entries()).find(
        (one) => one.spiffeId === spiffeId && !one.storeSvid,
      );
      if (entry === undefined) throw new SpiffeError('NOT_FOUND', `no entry has ${spiffeId}`);
      // The cache would return the JWT-SVID that is to be replaced.
      const svid = await jwtSvids.mint(entry, [audience]);
      return { ...svid, keyId: keyIdOf(svid.token) };
    },
    clock,
    log: log.child({ subsystem_name: 'endpoints' }),
    metrics,
    signal: lifecycle.signal,
  });
  changes.on('bundle', (bundle) => tokens.bundleChanged(bundle));
  return tokens;
}

/** Returns the method by which an Envoy reports that an API has rejected its token. */
export function rejectionMethod(tokens: Tokens, { callers }: Workloads): ServedMethod {
  const method = unary(
    'opentelemetry.proto.collector.logs.v1.LogsService/Export',
    rawCodec,
    rawCodec,
  );
  return serveUnary(method, async (_, { metadata, peer }) => {
    const [name = ''] = metadata.get(tokenMetadata.name);
    const view = (await callers.find(peer)).current();
    if (view !== undefined) tokens.rejected(name, view);
    return new Uint8Array();
  });
}
