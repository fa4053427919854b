import { defineCommand, exitCodes } from '../../../common/cli/command.ts';
import { durationFlag, stringFlag } from '../../../common/cli/flags.ts';
import { printMessage } from '../../../common/cli/output.ts';
import { meshService, type BlockResponse } from '../../../common/rpc/services/server-mesh.ts';
import { adminFlags } from '../shared/admin-connection.ts';
import { requireFlags, withMesh } from './mesh-connection.ts';
import { timeText, withDetails } from './mesh-text.ts';

export const meshBlockCommands = [
  blockCommand(
    'block',
    meshService.BlockIdentity,
    blockText,
    'Makes every sidecar refuse a SPIFFE ID, and stops signing for it',
  ),
  blockCommand(
    'unblock',
    meshService.UnblockIdentity,
    unblockText,
    'Lifts the block of a SPIFFE ID',
  ),
];

function blockCommand(
  verb: string,
  method: typeof meshService.BlockIdentity,
  textOf: (id: string, answer: BlockResponse) => string,
  summary: string,
) {
  return defineCommand({
    path: ['mesh', verb],
    summary,
    flags: {
      ...adminFlags,
      spiffeID: stringFlag("The workload's SPIFFE ID"),
      wait: durationFlag(
        'How long to wait for the sidecars to acknowledge it, at most 20s',
        10_000,
      ),
    },
    run: async (flags, io) => {
      const { spiffeID, wait } = flags;
      requireFlags({ spiffeID });
      const request = { spiffe_id: spiffeID, wait_ms: Math.max(0, Math.ceil(wait)) };
      const answer = await withMesh(flags, io, (client) => client.call(method, request));
      printMessage(io, flags.output, answer, () => textOf(spiffeID, answer));
      return exitCodes.ok;
    },
  });
}

function blockText(id: string, answer: BlockResponse): string {
  const { x509_svids_expire_at_ms: x509Ms, jwt_svids_expire_at_ms: jwtMs } = answer;
  const isForeign = x509Ms === 0;
  const noHolder = isForeign ? '' : 'No pod of the mesh has this identity. Check its spelling.\n';
  return [
    answer.changed
      ? `Blocked ${id}.\n`
      : `${id} has been blocked since ${timeText(answer.blocked_at_ms)}.\n`,
    notesText('Pods with this identity:', answer.holders) || noHolder,
    sidecarsText(answer),
    notesText(
      'WARNING: a caller without mTLS has no identity to block. Plaintext is accepted by:',
      answer.plaintext,
    ),
    isForeign
      ? 'Its own trust domain still signs for it.\n'
      : `The server signs nothing for it. Outside the mesh, its X509-SVIDs stay valid until ${timeText(x509Ms)} at most, and its JWT-SVIDs until ${timeText(jwtMs)}.\n`,
  ].join('');
}

function unblockText(id: string, answer: BlockResponse): string {
  return (
    (answer.changed ? `Unblocked ${id}.\n` : `${id} was not blocked.\n`) + sidecarsText(answer)
  );
}

function sidecarsText({ acknowledged, unreached }: BlockResponse): string {
  const others = notesText('WARNING: not acknowledged by:', unreached);
  return `Sidecars of other pods that have acknowledged it: ${acknowledged}.\n${others}`;
}

/** Lists the pods that share a message in one line. */
function notesText(heading: string, notes: BlockResponse['unreached']): string {
  const hasOneCluster = new Set(notes.map(({ cluster }) => cluster)).size === 1;
  const lines = [...Map.groupBy(notes, ({ message }) => message)].map(([message, group]) => {
    const names = group.map(({ cluster, pod }) =>
      hasOneCluster && pod ? pod : `${cluster} ${pod}`.trim(),
    );
    const more = names.length > 20 ? ` and ${names.length - 20} more (see -output json)` : '';
    return `${names.slice(0, 20).join(', ')}${more}: ${message}`;
  });
  return lines.length === 0 ? '' : withDetails(heading, lines);
}
