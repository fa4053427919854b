import type { CliIo } from '../../../common/cli/command.ts';
import type { RpcClient } from '../../../common/cli/rpc-client.ts';
import { SpiffeError } from '../../../common/errors/spiffe-error.ts';
import { withServer } from '../shared/admin-connection.ts';

export interface MeshIo extends CliIo {
  /** Replaces the admin socket, where `sigil` runs a command on its user's machine. */
  readonly meshClient?: RpcClient;
}

/** Like `withServer`, but an error is only the server's sentence. Other commands keep the prefix that SPIRE's have. */
export const withMesh: typeof withServer = (flags, io: MeshIo, run) =>
  (io.meshClient ? run(io.meshClient) : withServer(flags, io, run)).catch((cause: unknown) => {
    if (!(cause instanceof SpiffeError)) throw cause;
    throw new SpiffeError(cause.code, cause.message.replace(/^rpc error: code = \w+ desc = /, ''));
  });

/** Throws INVALID_ARGUMENT for the first of these flags that has no value. */
export function requireFlags(flags: Readonly<Record<string, string>>): void {
  for (const [name, value] of Object.entries(flags))
    if (value === '') throw new SpiffeError('INVALID_ARGUMENT', `-${name} is required`);
}

export function warnOfUnknownNamespace(
  io: CliIo,
  namespace: string,
  pages: readonly { readonly is_unknown_namespace: boolean }[],
): void {
  if (pages.some((page) => page.is_unknown_namespace))
    io.stderr.write(`Warning: the namespace ${JSON.stringify(namespace)} does not exist.\n`);
}
