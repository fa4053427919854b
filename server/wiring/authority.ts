import type { TlsCredentials } from '../../common/rpc/server/tls-listener.ts';
import { isInMemory } from '../backup/places.ts';
import { watchAuthorityExpiry } from '../ca/authority-expiry.ts';
import { CaManager } from '../ca/ca-manager.ts';
import { CaSigner } from '../ca/ca-signer.ts';
import { ServerSvidRotator } from '../ca/server-svid.ts';
import type { ServerContext } from '../context.ts';
import { Lease } from '../registrar/lease.ts';
import { serverCredentials } from '../../common/rpc/server/svid-credentials.ts';
import type { ServerCache } from './cache.ts';
import type { Feature } from './feature.ts';

export interface AuthorityFeature extends Feature {
  readonly ca: CaManager;
  readonly signer: CaSigner;
  readonly svid: ServerSvidRotator;
  /** The server's own X509-SVID, for TLS listeners. */
  readonly credentials: () => TlsCredentials;
}

/**
 * Loads or creates the CA and the server's own X509-SVID, and rotates both. Waits while the
 * upstream authority is unreachable.
 */
export async function startAuthority(
  context: ServerContext,
  cache: ServerCache,
): Promise<AuthorityFeature> {
  const { clock, config, hostLinks } = context;
  const ca = await startCa(context, cache);
  const signer = new CaSigner(ca, clock);
  const svid = await startServerSvid(context, cache, signer);
  // Another server on this database may have tainted or revoked a CA that this server depends on.
  const wake = () => {
    ca.wake();
    svid.wake();
  };
  cache.federationListeners.add(wake);
  context.lifecycle.signal.addEventListener('abort', () => cache.federationListeners.delete(wake));
  hostLinks.identity = () => {
    const { chainDer, keyPair } = svid.current();
    return { chainDer, keyPair, bundle: cache.bundles.get(config.trustDomain) };
  };
  const pruneJournals = async () => {
    // Another server on this database may have a shorter ca_ttl: its pruning must spare our journal.
    await ca.touchJournal();
    return cache.store.journals.prune(clock.now() - config.ca.ttlMs - 14 * 24 * hourMs);
  };
  return {
    ca,
    signer,
    svid,
    credentials: serverCredentials(() => svid.current()),
    pruning: [{ name: 'CA journals', everyMs: 8 * hourMs, run: pruneJournals }],
  };
}

async function startCa(
  context: ServerContext,
  { store, follower }: ServerCache,
): Promise<CaManager> {
  const { clock, config, ending, env, log, metrics, pluginHost, plugins } = context;
  const { signal } = context.lifecycle;
  const keys = await plugins.createKeyManager({
    ...pluginHost,
    env,
    signal,
    metrics,
    log: log.child({ subsystem_name: 'key_manager' }),
  });
  const composers = await plugins.createCredentialComposers(pluginHost);
  const upstream = await plugins.createUpstreamAuthority({
    ...pluginHost,
    env,
    signal,
    log: log.child({ subsystem_name: 'upstream_authority' }),
  });
  const ca = new CaManager({
    trustDomain: config.trustDomain,
    caTtlMs: config.ca.ttlMs,
    backdateMs: config.ca.backdateMs,
    caKeyType: config.ca.keyType,
    jwtKeyType: config.ca.jwtKeyType,
    ...(config.ca.subject !== undefined && { caSubject: config.ca.subject }),
    jwtSvids: config.jwtSvidsEnabled,
    ...(upstream !== undefined && { upstream }),
    keys,
    composers,
    store,
    isEphemeral: isInMemory(config.plugins),
    lease: keys.shared && new Lease(`keys/${keys.shared.identifier}`, store.leases, clock),
    clock,
    log: log.child({ subsystem_name: 'ca_manager' }),
  });
  await ca.start(ending === undefined ? signal : AbortSignal.any([signal, ending]));
  await follower.catchUp();
  ca.run(signal);
  const active = (kind: 'x509' | 'jwt') => ca[kind].effective;
  const isFailing = () => ca.failure !== undefined;
  watchAuthorityExpiry({ active, isFailing, clock, log, metrics }, signal);
  return ca;
}

async function startServerSvid(
  { clock, config, lifecycle, log }: ServerContext,
  { bundles }: ServerCache,
  signer: CaSigner,
): Promise<ServerSvidRotator> {
  const svid = new ServerSvidRotator({
    trustDomain: config.trustDomain,
    keyType: config.ca.keyType,
    ttlMs: config.x509SvidTtlMs,
    signer,
    bundles: { find: (name) => Promise.resolve(bundles.get(name)) },
    clock,
    log: log.child({ subsystem_name: 'svid_rotator' }),
  });
  await svid.rotateIfDue();
  svid.run(lifecycle.signal);
  return svid;
}

const hourMs = 3_600_000;
