import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock, type Clock } from '../../common/clock/clock.ts';
import { silentLogger, type Logger } from '../../common/log/logger.ts';
import { agentService } from '../../common/rpc/services/agent.ts';
import { bundleService } from '../../common/rpc/services/bundle.ts';
import { localAuthorityService } from '../../common/rpc/services/local-authority.ts';
import { holdingsService, type HoldingsReport } from '../../common/rpc/services/server-console.ts';
import { authorityIdOf } from '../../server/ca/x509-kind.ts';
import { localAuthorityReplace } from '../../server/cli/authority/replace.ts';
import { runCaptured } from '../cli-fixture.ts';
import { attestWithToken, type TestServer } from './running-server.ts';

/** Returns the IDs of the roots and JWT keys in the server's bundle, sorted. */
export async function bundledIds({ admin }: TestServer): Promise<string[]> {
  const bundle = await admin.unary(bundleService.GetBundle, {});
  const roots = bundle.x509_authorities.map(({ asn1 }) => authorityIdOf(asn1));
  return [...roots, ...bundle.jwt_authorities.map(({ key_id: id }) => id)].sort();
}

/** Returns the IDs of the server's active CA and JWT key. */
export async function activeIds({ admin }: TestServer): Promise<[x509: string, jwt: string]> {
  const x509 = await admin.unary(localAuthorityService.GetX509AuthorityState, {});
  const jwt = await admin.unary(localAuthorityService.GetJWTAuthorityState, {});
  return [x509.active?.authority_id ?? '', jwt.active?.authority_id ?? ''];
}

/** Restarts the server without its key file. */
export function loseKeys(server: TestServer): Promise<void> {
  return server.restart({ while: () => rmSync(join(server.folder, 'keys.json')) });
}

/** Returns a logger that records the messages and fields of one level. */
export function recordLevel(level: 'error' | 'warn') {
  const lines: { message: string; fields: unknown }[] = [];
  const record: Logger['error'] = (message, fields) => void lines.push({ message, fields });
  const log: Logger = { ...silentLogger, [level]: record, child: () => log };
  return { log, lines };
}

/** Joins with a token. The result reports to `reportsTo` that it has every root, and uses `signer`. */
export async function joinAgent(server: TestServer, reportsTo = server) {
  const { value } = await server.admin.unary(agentService.CreateJoinToken, { ttl: 600 });
  const channel = reportsTo.dial(await attestWithToken(server, value));
  return {
    id: `spiffe://zeta.test/spire/agent/join_token/${value}`,
    async report(signer: string, more: Partial<Pick<HoldingsReport, 'sent_at_ms'>> = {}) {
      const roots = await bundledIds(server);
      return channel.unary(holdingsService.Report, { roots, own_signers: [signer], ...more });
    },
  };
}

/** Runs `localauthority replace` on a clock that skips each pause, and runs `onPause` instead. */
export async function runReplace(
  server: TestServer,
  flags: readonly string[] = [],
  onPause: (output: string) => Promise<unknown> = () => Promise.resolve(),
) {
  let [skippedMs, output] = [0, ''];
  const clock: Clock = {
    ...systemClock,
    now: () => skippedMs,
    monotonic: () => skippedMs,
    async sleep(ms) {
      skippedMs += ms;
      await onPause(output);
    },
  };
  const socket = `-socketPath=${join(server.folder, 'private/api.sock')}`;
  const result = await runCaptured(
    [localAuthorityReplace],
    ['localauthority', 'replace', socket, ...flags],
    { clock, onOutput: (text) => (output += text) },
  );
  return { ...result, waitedMs: skippedMs };
}
