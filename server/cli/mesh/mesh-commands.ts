// This folder holds the `mesh` commands, which report on sidecars, observed connections and
// policies, and `webhook run`, which starts the injection webhook. Only `block` and `unblock` change
// anything. Those that check something exit with 1 when the check fails.
import { defineCommand, exitCodes, type CliIo } from '../../../common/cli/command.ts';
import {
  booleanFlag,
  durationFlag,
  stringFlag,
  type FlagValues,
} from '../../../common/cli/flags.ts';
import { printMessage } from '../../../common/cli/output.ts';
import { withProgress } from '../../../common/cli/progress.ts';
import { systemClock } from '../../../common/clock/clock.ts';
import { meshService, type MeshConnection } from '../../../common/rpc/services/server-mesh.ts';
import { adminFlags } from '../shared/admin-connection.ts';
import { meshBlockCommands } from './mesh-block-commands.ts';
import { requireFlags, warnOfUnknownNamespace, withMesh } from './mesh-connection.ts';
import { meshPolicyCommands } from './mesh-policy-commands.ts';
import {
  connectionsText,
  findingsText,
  statusText,
  verdictsText,
  blocksText,
} from './mesh-text.ts';
import { clusterFlag } from '../registration/registration-commands.ts';

const listFlags = {
  ...adminFlags,
  cluster: clusterFlag,
  namespace: stringFlag('Only this namespace'),
};
const callFlags = {
  ...adminFlags,
  cluster: clusterFlag,
  from: stringFlag('The calling pod or workload, as NAMESPACE/NAME'),
  to: stringFlag('The called Service, pod or workload, as NAMESPACE/NAME'),
};

const status = defineCommand({
  path: ['mesh', 'status'],
  summary: 'Lists the pods that are in the mesh or should be, and which still accept plaintext',
  flags: listFlags,
  run: async (flags, io) => {
    const pages = await withMesh(flags, io, (client) =>
      Array.fromAsync(client.stream(meshService.ListPods, flags)),
    );
    warnOfUnknownNamespace(io, flags.namespace, pages);
    const pods = pages.flatMap((page) => page.pods);
    const blocked = pages.flatMap((page) => page.blocked_ids);
    printMessage(
      io,
      flags.output,
      { pods, blocked_ids: blocked },
      () => statusText(pods) + blocksText(blocked),
    );
    return exitCodes.ok;
  },
});

const connections = defineCommand({
  path: ['mesh', 'connections'],
  summary: 'Lists who called whom, and whether with mTLS',
  flags: {
    ...listFlags,
    workloads: booleanFlag('One line for each pair of workloads; the same on every server'),
  },
  run: async (flags, io) => {
    const pages = await withMesh(flags, io, (client) =>
      Array.fromAsync(client.stream(meshService.ListConnections, flags)),
    );
    warnOfUnknownNamespace(io, flags.namespace, pages);
    const all = pages.flatMap((page) => page.connections);
    printMessage(io, flags.output, { connections: all }, () =>
      connectionsText(all, flags.workloads ? 'workload' : 'name'),
    );
    return exitCodes.ok;
  },
});

const explain = defineCommand({
  path: ['mesh', 'explain'],
  summary: 'Explains why a call is mTLS, plaintext, refused, denied or reset',
  flags: callFlags,
  run: async (flags, io) => {
    const answer = await explainCall(flags, io);
    printMessage(
      io,
      flags.output,
      answer,
      () => `${verdictsText(answer.verdicts)}\n${connectionsText(answer.seen)}`,
    );
    return exitCodes.ok;
  },
});

const prove = defineCommand({
  path: ['mesh', 'prove'],
  summary: 'Proves by what the sidecars saw that the connections between two pods are mTLS',
  flags: {
    ...callFlags,
    wait: durationFlag('How long to wait for a proof', 100_000),
    since: durationFlag(
      'Only connections that were seen this recently; an open one is seen each minute',
      75_000,
    ),
  },
  run: async (flags, io) => {
    const { clock = systemClock, signal = new AbortController().signal } = io;
    const endMs = clock.monotonic() + flags.wait;
    for (let isFirst = true; ; isFirst = false) {
      const answer = await explainCall(flags, io);
      const isRecent = (atMs: number) => clock.now() - atMs <= flags.since;
      const seen = answer.seen.filter((one) => isRecent(one.last_seen_ms));
      const gaps = answer.gaps.filter((one) => isRecent(one.until_ms));
      const objection = findObjection(seen, answer.unheard_nodes) ?? gaps[0]?.message;
      if (objection === undefined || clock.monotonic() >= endMs) {
        const caveats = answer.verdicts
          .filter(({ via, outcome }) => via.startsWith('Service') && outcome === 'plain')
          .map(({ via, message }) => `A call by ${via} would be plain: ${message}`);
        const verdict =
          objection === undefined
            ? `Proved: ${flags.from} calls ${flags.to} with mTLS, and the sidecars of their present pods saw no plaintext.`
            : `Not proved: ${objection}. See "sigil explain".`;
        printMessage(
          io,
          flags.output,
          { proved: objection === undefined, reason: objection ?? '', caveats, seen },
          () => `${connectionsText(seen)}${[...caveats, verdict].join('\n')}\n`,
        );
        return objection === undefined ? exitCodes.ok : exitCodes.failed;
      }
      if (isFirst)
        io.stderr.write(
          `Waiting up to ${Math.round(flags.wait / 1000)} s (-wait): ${objection}.\n`,
        );
      await withProgress(io, (show) => {
        show(`${Math.ceil((endMs - clock.monotonic()) / 1000)} s left: ${objection}`);
        // A namespace gets eight answers to queries in 10 seconds.
        return clock.sleep('meshClient' in io ? 2_000 : 1_000, signal);
      });
    }
  },
});

const check = defineCommand({
  path: ['mesh', 'check'],
  summary: 'Says what the label sigil/mesh would break in a namespace, and how to prevent it',
  flags: { ...listFlags, namespace: stringFlag('The namespace to check') },
  run: async (flags, io) => {
    const answer = await withMesh(flags, io, (client) =>
      client.call(meshService.CheckNamespace, flags),
    );
    printMessage(io, flags.output, answer, () => findingsText(answer.findings));
    return answer.findings.every(({ breaks }) => breaks === 'note')
      ? exitCodes.ok
      : exitCodes.failed;
  },
});

export const meshCommands = [
  ...meshBlockCommands,
  check,
  connections,
  explain,
  ...meshPolicyCommands,
  prove,
  status,
];

function explainCall(flags: FlagValues<typeof callFlags>, io: CliIo) {
  requireFlags({ from: flags.from, to: flags.to });
  return withMesh(flags, io, (client) => client.call(meshService.ExplainCall, flags));
}

function findObjection(
  seen: readonly MeshConnection[],
  [disconnectedNode]: readonly string[],
): string | undefined {
  if (disconnectedNode !== undefined)
    return `the agent of node ${disconnectedNode} is connected to no server`;
  if (seen.some(({ outcome }) => outcome === 'refused'))
    return 'a recent connection was refused, because it was not mTLS';
  if (seen.some(({ outcome, from }) => outcome === 'denied' && from?.spiffe_id === ''))
    return 'a recent connection was plain, and denied by a policy';
  if (seen.some(({ outcome }) => outcome === 'plain' || outcome === 'sent_plain'))
    return 'a recent connection was plain';
  return seen.some(({ outcome }) => outcome === 'mtls')
    ? undefined
    : 'no recent mTLS connection was reported';
}
