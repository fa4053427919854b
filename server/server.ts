// The Sigil server attests agents, stores registration entries and signs SVIDs for one trust
// domain. This file starts its features in dependency order, and serves the API only after all of
// them have started. Whatever has started is stopped again on shutdown or when a later step fails.

import type { CheckState } from '../common/http/health.ts';
import type { OwnIdentity } from '../common/http/prometheus-listener.ts';
import { startParts } from '../common/lifecycle/lifecycle.ts';
import type { ServerConfig } from './config.ts';
import { openContext, type ServerContext, type ServerHost } from './context.ts';
import type { ServerCache } from './wiring/cache.ts';
import { startAttestation } from './wiring/attestation.ts';
import { startAuthority } from './wiring/authority.ts';
import { startBundles } from './wiring/bundles.ts';
import { startConsole } from './wiring/console.ts';
import { healthChecks, startDiagnostics } from './wiring/diagnostics.ts';
import { startEnrollment } from './wiring/enrollment.ts';
import { startFederation } from './wiring/federation.ts';
import { startFleet } from './wiring/fleet.ts';
import { startMesh } from './wiring/mesh.ts';
import { startPruning } from './wiring/pruning.ts';
import { startRegistrar } from './wiring/registrar.ts';
import { startRegistration } from './wiring/registration.ts';
import type { Feature } from './wiring/feature.ts';
import { guardPublishedRoot } from './wiring/root-guard.ts';
import { serveFeatures } from './wiring/serve-features.ts';
import { openState } from './wiring/state.ts';
import { startSvids } from './wiring/svids.ts';
import { openTokens } from './wiring/tokens.ts';
import { startTrust } from './wiring/trust.ts';

export interface RunningServer {
  /** Where agents connect. */
  readonly address: { readonly host: string; readonly port: number };
  /** For the health listener. */
  readonly checks: Readonly<Record<string, () => Promise<CheckState>>>;
  /** For the metrics listener. */
  readonly identity: OwnIdentity;
  /** Finishes in-flight calls, closes the sockets, then closes the datastore. */
  stop(): Promise<void>;
  /** Makes plugins read their configuration files again (SIGUSR1). */
  reconfigure(): Promise<void>;
}

/** Starts the server. When a part fails to start, the parts before it are stopped. */
export function startServer(config: ServerConfig, host: ServerHost): Promise<RunningServer> {
  return startParts(host.log, (lifecycle) => start(openContext(config, host, lifecycle)));
}

/** Starts the features that sign and attest. They listen on nothing, so the dry run of a takeover starts them too. */
export async function startCore(context: ServerContext, cache: ServerCache) {
  const authority = await startAuthority(context, cache);
  const tokens = await openTokens(context, cache);
  const enrollment = startEnrollment(context, cache);
  const attestation = await startAttestation(context, cache, authority, enrollment, tokens);
  return { authority, tokens, enrollment, attestation };
}

/** Starts the features. Each one depends only on those started before it. */
async function start(context: ServerContext): Promise<RunningServer> {
  const { clock, lifecycle, log, pluginHost } = context;
  const { cache, checks, onServing } = await openState(context);
  await guardPublishedRoot(context, cache);
  const { authority, tokens, enrollment, attestation } = await startCore(context, cache);
  const registration = startRegistration(context, cache, attestation);
  const federation = startFederation(context, cache, authority);
  const trust = startTrust(context, cache, authority, federation);
  const registrar = startRegistrar(context, cache, attestation, federation);
  const mesh = startMesh(context, cache, attestation, registrar);
  const features: readonly Feature[] = [
    cache,
    authority,
    enrollment,
    attestation,
    registration,
    startSvids(context, cache, authority, registration),
    startBundles(context, cache, authority),
    federation,
    trust,
    registrar,
    mesh,
    startConsole(
      context,
      cache,
      {
        ca: authority.ca,
        findFetch: federation.findFetch,
        registrars: registrar.registrars,
        meshes: mesh.meshes,
      },
      trust.progress,
    ),
    startFleet(context, cache, authority, attestation, tokens),
    startDiagnostics(context, cache, authority),
  ];

  const pruning = features.flatMap((feature) => feature.pruning ?? []);
  startPruning(pruning, lifecycle.signal, clock, log);
  // The Secret may lack the registrar's newest entries, and agents would take their identities from running pods.
  if (context.config.stateSecret !== undefined) await registrar.catchUp();
  const address = await serveFeatures(context, features, cache, authority, attestation);
  for (const feature of features) await feature.onServing?.();
  onServing?.();

  return {
    address,
    checks: { ...healthChecks(context, cache, authority), ...checks },
    identity: { svid: () => authority.svid.current(), bundleOf: (name) => cache.bundles.get(name) },
    stop: () => lifecycle.stop(),
    reconfigure: () => pluginHost.runtime.reconfigure(),
  };
}
