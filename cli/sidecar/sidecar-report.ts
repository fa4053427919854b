import { parse } from 'yaml';
import { z } from 'zod';
import { hasCode, messageOf, SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { PodName } from '../../common/kube/user-cluster.ts';
import { parseJsonAs } from '../../common/text/json-as.ts';
import { adminPages } from '../../mesh/sidecar/admin-pages.ts';
import { portsText } from '../../mesh/sidecar/sidecar.ts';
import type { SidecarRecord } from '../../mesh/webhook/pod-spec.ts';
import type { Server } from '../server.ts';
import { parseLiveState, type AdminTexts } from './live-state.ts';

/** A sidecar in a cluster or in a Compose project. */
export interface Sidecar {
  readonly pod: PodName;
  readonly record: SidecarRecord;
  readonly envoyArguments: readonly string[];
  /** Resolves with the body of one of `adminPages`. */
  readonly readPage: (path: string) => Promise<string>;
  readonly findServer: () => Promise<Pick<Server, 'run'>>;
}

export const pageTimeoutMs = 30_000;

/** The output of `-o json`. */
export type SidecarReport = Awaited<ReturnType<typeof readSidecarReport>>;

/** Each of `live`, `server` and `bootstrap` holds only `error` if it could not be read. */
export async function readSidecarReport(sidecar: Sidecar) {
  const { pod, record, envoyArguments } = sidecar;
  const bootstrapText = envoyArguments[envoyArguments.indexOf('--config-yaml') + 1] ?? '';
  const [live, server, bootstrap] = await Promise.all([
    orError(async () => parseLiveState(await readPages(sidecar, bootstrapText), record)),
    orError(() => askServer(sidecar)),
    orError(() => parseBootstrap(bootstrapText)),
  ]);
  const ports = {
    mode: record.mode,
    permissive: portsText(record.permissivePorts),
    http: record.httpPorts.join(),
    plaintext_networks: record.plaintextNetworks && (record.plaintextNetworks.join() || 'none'),
    excluded_inbound: portsText(record.excludedPorts),
    excluded_outbound: [portsText(record.bypassPorts) || [], record.bypassNetworks].flat().join(),
  };
  return { pod: `${pod.namespace}/${pod.name}`, ports, server, live, bootstrap };
}

async function orError<T>(
  read: () => T | Promise<T>,
): Promise<T | { error: string; lacks_right?: true }> {
  try {
    return await read();
  } catch (error) {
    return {
      error: messageOf(error),
      ...(hasCode(error, 'PERMISSION_DENIED') && { lacks_right: true as const }),
    };
  }
}

async function readPages({ readPage }: Sidecar, bootstrap: string): Promise<AdminTexts> {
  if (!bootstrap.includes(adminPages.listeners))
    throw new SpiffeError(
      'UNIMPLEMENTED',
      'a sidecar before 0.5 cannot be inspected; create the pod again',
    );
  try {
    const pages = Object.entries(adminPages).map(async ([name, path]) => [
      name,
      await readPage(path),
    ]);
    return Object.fromEntries(await Promise.all(pages)) as AdminTexts;
  } catch (cause) {
    if (hasCode(cause, 'PERMISSION_DENIED')) throw cause;
    throw new SpiffeError(
      'UNAVAILABLE',
      `the sidecar does not answer (${messageOf(cause)}); it opens no port while it waits for its identity and its first configuration`,
      { cause },
    );
  }
}

const text = z.string().default('');
const statusSchema = z.object({
  pods: z.array(
    z.object({
      pod: text,
      reason: text,
      message: text,
      policy_warning: text,
      acknowledged_policies: text,
      expected_policies: text,
      rejection: text,
    }),
  ),
});

async function askServer({ pod: { namespace, name }, findServer }: Sidecar) {
  let [stdout, stderr] = ['', ''];
  const server = await findServer();
  const code = await server.run(['mesh', 'status', `-namespace=${namespace}`, '-output=json'], {
    stdout: (part) => (stdout += part),
    stderr: (part) => (stderr += part),
  });
  if (code !== 0) throw new SpiffeError('UNAVAILABLE', stderr.trim().replace(/^Error: /, ''));
  const { pods } = parseJsonAs(statusSchema, stdout, "the server's status");
  const found = pods.find(({ pod }) => pod === `${namespace}/${name}`);
  if (found === undefined) throw new SpiffeError('NOT_FOUND', 'the server does not list this pod');
  return found;
}

/** Hides the secret of the drain, and the paths and headers of probes, which may hold a token. */
function parseBootstrap(yaml: string): unknown {
  // A pretty error would quote the text.
  const bootstrap: unknown = parse(yaml, { maxAliasCount: -1, prettyErrors: false });
  let values = 0;
  const json = JSON.stringify(bootstrap, (key, value: unknown) => {
    if (++values > maxValues)
      throw new SpiffeError('RESOURCE_EXHAUSTED', 'the bootstrap is too large');
    return key === 'filter_context' || key === 'prefix_rewrite' ? '[redacted]' : value;
  });
  return JSON.parse(json.replaceAll(/(?<=\/drain\/|\/fail\?)[\da-f]{32}/g, '[redacted]'));
}

/** Aliases can expand without bound. A pod at every limit has far fewer values. */
const maxValues = 1_000_000;
