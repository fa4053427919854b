import { z } from 'zod';
import { defineCommand, exitCodes, type CliIo } from '../../common/cli/command.ts';
import { readInput } from '../../common/cli/files.ts';
import {
  booleanFlag,
  durationFlag,
  intFlag,
  listFlag,
  stringFlag,
  type FlagValues,
} from '../../common/cli/flags.ts';
import { agentPublicSocket, chooseSocketPath } from '../../common/cli/socket-path.ts';
import { decode } from '../../common/config/decode.ts';
import { readConfig } from '../../common/config/load-config.ts';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { bootstrapOptions, type BootstrapInput } from '../../envoy/bootstrap-options.ts';
import { renderBootstrap } from '../../envoy/bootstrap.ts';
import { renderMeshBootstrap } from '../../mesh/sidecar/standalone-bootstrap.ts';
import { publicSocketFlags } from './connections.ts';

const flags = {
  ...publicSocketFlags(),
  options: stringFlag(
    'Path to a file with the options in HCL or JSON, instead of flags; - is standard input',
  ),
  nodeID: stringFlag('Node ID of the Envoy; required, letters, digits and . _ : / -'),
  nodeCluster: stringFlag('Node cluster of the Envoy', 'sigil'),
  svidName: stringFlag('SDS name of the certificate', 'default'),
  bundleName: stringFlag('SDS name of the trust bundle', 'ROOTCA'),
  adminAddress: stringFlag('Loopback address of the admin interface', '127.0.0.1'),
  adminPort: intFlag('Port of the admin interface; 0 for none', 9901),
  initialFetchTimeout: durationFlag(
    'How long the listeners wait for the first certificate; 0 for as long as it takes',
  ),
  mesh: booleanFlag(
    'Report the connections of the inbound listeners to the agent, and enforce MeshPolicies on them. The Envoy must be a MeshWorkload. Also applies with -options',
  ),
  inbound: listFlag(
    'A listener for mTLS, as key=value pairs with commas: port, app_port, allow (a SPIFFE ID, or all below a path with /* at the end; repeatable), which are required, and address, app_address, name, protocol (http, which includes gRPC and websockets, or tcp), max_connection_duration_ms; repeatable',
  ),
  upstream: listFlag(
    'A local listener that leads to another sidecar, as key=value pairs with commas: port, host, remote_port, expect (as allow), which are required, and address, name, protocol (http or tcp), sni, peer_id_header, max_requests_per_connection, max_connection_duration_ms; repeatable',
  ),
  api: listFlag(
    "A port on 127.0.0.1 that leads to an outside API and adds the agent's token, as key=value pairs with commas: name (in sds.tokens), port, host, which are required, and remote_port, header, prefix, rewrite_links; repeatable",
  ),
};

/**
 * Generates a sidecar's Envoy bootstrap. SPIRE has no such command, and only documents the
 * configuration.
 */
export const envoyBootstrap = defineCommand({
  path: ['envoy', 'bootstrap'],
  summary: 'Prints an Envoy bootstrap for a sidecar that gets its identity from this agent',
  flags,
  run: async (values, io) => {
    const byFlags = values.options === '';
    const { mesh, ...input } = byFlags ? fromFlags(values, io) : await fromFile(values, io);
    // Ignoring -mesh beside a file would print an Envoy that enforces no policy.
    const render = mesh || values.mesh ? renderMeshBootstrap : renderBootstrap;
    io.stdout.write(byFlags ? namingFlags(() => render(input)) : render(input));
    return exitCodes.ok;
  },
});

type Options = BootstrapInput & { readonly mesh: boolean };

const fileSchema = bootstrapOptions.safeExtend({ mesh: z.boolean().default(false) });

async function fromFile(values: FlagValues<typeof flags>, io: CliIo): Promise<Options> {
  const text = await readInput(values.options, io);
  return decode(readConfig(text, { source: values.options }), fileSchema);
}

function fromFlags(values: FlagValues<typeof flags>, io: CliIo): Options {
  const { socketPath, instance, inbound, upstream, api } = values;
  // Envoy refuses to use SDS without a node ID.
  if (values.nodeID === '') throw new SpiffeError('INVALID_ARGUMENT', '-nodeID is required');
  return {
    mesh: values.mesh,
    node_id: values.nodeID,
    node_cluster: values.nodeCluster,
    socket_path: chooseSocketPath({ socketPath, instance, env: io.env }, agentPublicSocket),
    svid_name: values.svidName,
    bundle_name: values.bundleName,
    admin_address: values.adminAddress,
    admin_port: values.adminPort,
    initial_fetch_timeout_ms: values.initialFetchTimeout,
    // The options schema validates these values.
    inbound: inbound.map((text) => pairs(text, 'inbound')) as never,
    upstreams: upstream.map((text) => pairs(text, 'upstream')) as never,
    apis: api.map((text) => pairs(text, 'api')) as never,
  };
}

/** Rewrites option names in an error message to the flags that the user typed. */
function namingFlags(run: () => string): string {
  try {
    return run();
  } catch (error) {
    if (!(error instanceof SpiffeError)) throw error;
    const text = error.message
      .replace(/^envoy bootstrap options: /, '')
      .replaceAll(
        /(^|; )(inbound|upstream|api)s?\[(\d+)\]\.?/g,
        (_, start: string, flag: string, at: string) =>
          `${start}-${flag} (number ${Number(at) + 1}) `,
      )
      .replaceAll(
        /(^|; )([a-z_]+): /g,
        (_, start: string, key: string) => `${start}${flagOf(key)}: `,
      );
    throw new SpiffeError('INVALID_ARGUMENT', text, { cause: error });
  }
}

/** Converts an option key to its flag, such as `node_id` to `-nodeID`. */
function flagOf(key: string): string {
  const words = key.replace(/_ms$/, '').replace(/^upstreams$/, 'upstream');
  const camel = words.replaceAll(/_([a-z])/g, (_, letter: string) => letter.toUpperCase());
  return `-${camel.replace(/Id$/, 'ID')}`;
}

/** Parses `port=8443,allow=spiffe://a/b,allow=spiffe://a/c` into an object. */
function pairs(text: string, flag: string): Record<string, unknown> {
  const object = new Map<string, unknown>();
  for (const pair of text.split(',')) {
    const [, key, value] = /^([a-z_]+)=(.+)$/.exec(pair) ?? [];
    if (key === undefined || value === undefined) {
      const rule = `-${flag}: ${JSON.stringify(pair)} must have the form key=value`;
      throw new SpiffeError('INVALID_ARGUMENT', rule);
    }
    if (listKeys.has(key))
      object.set(key, [...((object.get(key) as string[] | undefined) ?? []), value]);
    else if (object.has(key))
      throw new SpiffeError('INVALID_ARGUMENT', `-${flag}: ${key} is given twice`);
    else if (key === 'rewrite_links' && /^(true|false)$/.test(value))
      object.set(key, value === 'true');
    else object.set(key, isNumeric(key) && /^\d+$/.test(value) ? Number(value) : value);
  }
  return Object.fromEntries(object);
}

function isNumeric(key: string): boolean {
  return key === 'port' || key.endsWith('_port') || key.startsWith('max_');
}

const listKeys: ReadonlySet<string> = new Set(['allow', 'expect']);
