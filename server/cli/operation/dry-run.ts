// The dry run of a takeover starts the server's own core on a copy in memory. New keys stay in memory too, nothing
// listens, and nothing is published.
import { tmpdir } from 'node:os';
import { withDeadline } from '../../../common/clock/deadline.ts';
import { messageWithCauses, SpiffeError } from '../../../common/errors/spiffe-error.ts';
import { checkWritable } from '../../../common/files/make-folder.ts';
import type { KeyManager, ManagedKey } from '../../../common/keymanager/key-manager.ts';
import { createMemoryKeyManager } from '../../../common/keymanager/memory-key-manager.ts';
import { Lifecycle } from '../../../common/lifecycle/lifecycle.ts';
import { silentLogger, type LogFields, type Logger } from '../../../common/log/logger.ts';
import { noMetrics } from '../../../common/telemetry/metrics.ts';
import { verifyX509Svid } from '../../../common/x509/svid.ts';
import { noUpdates, signsOnly } from '../../ca/upstream-authority.ts';
import type { PreparedPlugins } from '../../catalog/catalog.ts';
import type { ServerConfig } from '../../config.ts';
import { openContext, type ServerContext, type ServerHost } from '../../context.ts';
import { openSqliteDatastore } from '../../datastore/sqlite/sqlite-datastore.ts';
import { startCore } from '../../server.ts';
import { openCache } from '../../wiring/cache.ts';
import type { ReadPlan } from '../../takeover/takeover.ts';

type DryRunHost = Pick<ServerHost, 'plugins' | 'clock' | 'version' | 'env'>;

/**
 * Returns the warnings that the server logs. Throws FAILED_PRECONDITION if it fails to start, logs an error, drops
 * SPIRE's CA, or cannot prepare the next one.
 */
export async function tryServer(
  config: ServerConfig,
  plan: ReadPlan,
  host: DryRunHost,
): Promise<string[]> {
  checkWritable(config.dataDir);
  const [warnings, failed] = [new Set<string>(), new AbortController()];
  const log: Logger = {
    ...silentLogger,
    warn: (message, fields) => void warnings.add(lineOf(message, fields)),
    // The server would retry for ever.
    error: (message, fields) => failed.abort(new Error(lineOf(message, fields))),
    child: () => log,
  };
  const lifecycle = new Lifecycle(silentLogger);
  const logControl = { level: () => 'warn' as const, setLevel: () => undefined };
  const plugins = withoutEffects(host.plugins, plan);
  const serverHost = { ...host, plugins, log, logControl, metrics: noMetrics };
  const context = openContext({ ...config, dataDir: tmpdir() }, serverHost, lifecycle);
  try {
    await withDeadline(host.clock, deadlineMs, failed.signal, () => startAndSign(context, plan));
    return [...warnings];
  } catch (error) {
    const logged = [...warnings].map((line) => `\n  ${line}`).join('');
    const message = `the server would not work on this copy: ${messageWithCauses(error)}${logged}`;
    throw new SpiffeError('FAILED_PRECONDITION', message);
  } finally {
    await lifecycle.stop();
  }
}

async function startAndSign(context: ServerContext, plan: ReadPlan): Promise<void> {
  const cache = await openCache(context);
  const { authority } = await startCore(context, cache);
  const { ca, svid } = authority;
  // The start may have activated the prepared CA, if that was due.
  const held = [ca.x509.current, ca.x509.next].map((one) => one?.authorityId);
  const active = plan.authorities.find(
    ({ kind, status }) => kind === 'x509' && status === 'active',
  );
  if (active !== undefined && !held.includes(active.authorityId)) {
    throw new Error(`it cannot use SPIRE's active X.509 authority ${active.authorityId}`);
  }
  const { trustDomain, plugins } = context.config;
  const rootsOf = () => cache.bundles.get(trustDomain)?.x509Authorities.map(({ der }) => der);
  verifyX509Svid(svid.current().chainDer, rootsOf, context.clock.now());
  await ca.checkKeys();
  // The server would first need its upstream authority hours after SPIRE has stopped.
  await ca.prepare('x509');

  const known = plan.snapshot.bundles.find((bundle) => bundle.trustDomain === trustDomain);
  const roots = (await cache.store.bundles.find(trustDomain))?.x509Authorities ?? [];
  const hasNewRoot = roots.some(
    ({ der }) => !known?.x509Authorities.some((one) => Buffer.compare(one.der, der) === 0),
  );
  if (hasNewRoot && plugins.some(({ type, enabled }) => type === 'UpstreamAuthority' && enabled)) {
    context.log.warn(
      "The upstream authority has a root that is not in SPIRE's bundle. Those who trust only the present root will refuse the next CA.",
    );
  }
}

function withoutEffects(plugins: PreparedPlugins, { keys, snapshot }: ReadPlan): PreparedPlugins {
  return {
    ...plugins,
    async openDatastore({ clock, version: codeVersion }) {
      const nowMs = clock.now();
      const store = openSqliteDatastore({
        path: ':memory:',
        disableMigration: false,
        codeVersion,
        nowMs,
      });
      await store.takeover.replace(snapshot, nowMs, () => undefined);
      // Marks the copy as used, so that the server does not look for its origin.
      for (const { trustDomain } of snapshot.bundles) {
        await store.bundles.change(trustDomain, (same) => same, nowMs);
      }
      return store;
    },
    createKeyManager: () => Promise.resolve(overlayOn(keys)),
    async createUpstreamAuthority(host) {
      const upstream = await plugins.createUpstreamAuthority(host);
      return (
        upstream && {
          ...signsOnly,
          name: upstream.name,
          mintTimeoutMs: deadlineMs,
          mintX509Ca: (request, signal) => upstream.mintX509Ca(request, signal),
          publishJwtKey: () => Promise.resolve({ keys: [], keyUpdates: noUpdates() }),
        }
      );
    },
  };
}

/** Returns a key manager that signs with the stored keys, and replaces them only in memory. */
function overlayOn(stored: readonly ManagedKey[]): KeyManager {
  const memory = createMemoryKeyManager();
  const getKeys = () => [...stored.filter(({ id }) => !memory.getKey(id)), ...memory.getKeys()];
  return { ...memory, getKeys, getKey: (id) => getKeys().find((key) => key.id === id) };
}

function lineOf(message: string, { error, reason }: LogFields = {}): string {
  const detail = error ?? reason;
  return detail === undefined ? message : `${message}: ${messageWithCauses(detail)}`;
}

const deadlineMs = 120_000;
