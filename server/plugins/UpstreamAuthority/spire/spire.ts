// This folder holds the `spire` upstream authority for nested deployments. The server authenticates
// to the upstream server with an X509-SVID from the upstream's agent, and accepts only a peer with
// the server ID of its own trust domain.
import { resolve } from 'node:path';
import { z } from 'zod';
import { definePlugin } from '../../../../common/catalog/plugin.ts';
import type { Clock } from '../../../../common/clock/clock.ts';
import { hostSchema, portSchema, refused } from '../../../../common/config/schema.ts';
import { silentLogger, type Logger } from '../../../../common/log/logger.ts';
import type { TrustDomain } from '../../../../common/spiffe/trust-domain.ts';
import { socketPathOf } from '../../../../common/text/unix-address.ts';
import {
  noUpdates,
  type UpstreamAuthority,
  type UpstreamBundle,
} from '../../../ca/upstream-authority.ts';
import { ServerClient } from './server-client.ts';

interface SpireHost {
  readonly trustDomain: TrustDomain;
  readonly clock: Clock;
  readonly log?: Logger;
  readonly signal?: AbortSignal;
}

const config = z.strictObject({
  server_address: hostSchema(),
  server_port: portSchema(),
  workload_api_socket: z.string().min(1),
  experimental: z
    .strictObject({
      workload_api_named_pipe_name: refused(z.string(), 'named pipes exist on Windows only'),
      require_pq_kem: z.boolean().default(false),
    })
    .prefault({}),
});

/** Nests this server under an upstream SPIRE or Sigil server of the same trust domain. */
export const spire = definePlugin({
  type: 'UpstreamAuthority',
  name: 'spire',
  config,
  create(settings: z.output<typeof config>, host: SpireHost): UpstreamAuthority {
    const { clock, log = silentLogger, signal = new AbortController().signal } = host;
    const client = new ServerClient({
      host: settings.server_address,
      port: settings.server_port,
      socketPath: resolve(socketPathOf(settings.workload_api_socket)),
      requirePqKem: settings.experimental.require_pq_kem,
      trustDomain: host.trustDomain,
      clock,
      log,
      signal,
    });
    return {
      name: 'spire',
      async mintX509Ca(request, callSignal) {
        const chainDer = await client.newDownstreamCa(request, callSignal);
        // The response includes roots, but not which of them are tainted.
        const { x509Authorities: roots } = await client.bundle(callSignal);
        return { chainDer, roots, rootUpdates: noUpdates() };
      },
      async publishJwtKey(key, callSignal) {
        const keys = await client.publishJwtAuthority(key, callSignal);
        return { keys, keyUpdates: noUpdates() };
      },
      watchLocalBundle: (watchSignal) => poll(client, clock, watchSignal),
    };
  },
});

/** Polls the bundle every 5 s, as SPIRE 1.15 does, and yields it when it changes. */
async function* poll(
  client: ServerClient,
  clock: Clock,
  signal: AbortSignal,
): AsyncGenerator<UpstreamBundle> {
  let last = '';
  for (;;) {
    const bundle = await client.bundle(signal);
    const text = fingerprint(bundle);
    if (text !== last) yield bundle;
    last = text;
    await clock.sleep(pollMs, signal);
  }
}

function fingerprint({ x509Authorities, jwtAuthorities }: UpstreamBundle): string {
  return JSON.stringify([
    x509Authorities.map(({ der, tainted }) => [Buffer.from(der).toString('base64'), tainted]),
    jwtAuthorities.map(({ keyId, expiresAtMs, tainted }) => [keyId, expiresAtMs, tainted]),
  ]);
}

const pollMs = 5_000;
