import { defineCommand, exitCodes } from '../../../common/cli/command.ts';
import { booleanFlag, durationFlag, listFlag, stringFlag } from '../../../common/cli/flags.ts';
import { printMessage } from '../../../common/cli/output.ts';
import { SpiffeError } from '../../../common/errors/spiffe-error.ts';
import { meshService, type ObservationCoverage } from '../../../common/rpc/services/server-mesh.ts';
import { oneLine } from '../../../common/text/one-line.ts';
import { span } from '../../console/wording.ts';
import { adminFlags } from '../shared/admin-connection.ts';
import { requireFlags, withMesh, warnOfUnknownNamespace } from './mesh-connection.ts';
import { connectionsText, policyStatusText } from './mesh-text.ts';
import { clusterFlag } from '../registration/registration-commands.ts';
import { readPolicyFiles } from './policy-files.ts';

const commonFlags = {
  ...adminFlags,
  cluster: clusterFlag,
  since: durationFlag('Only calls that are at most this old; all stored calls by default'),
};

const suggest = defineCommand({
  path: ['mesh', 'policy', 'suggest'],
  summary: "Prints a namespace's policies, with rules added for the mTLS calls that were seen",
  flags: {
    ...commonFlags,
    namespace: stringFlag('The namespace whose pods are called'),
    keepPublishedPorts: booleanFlag(
      "In a Compose project, also allow the host's calls to published ports",
    ),
  },
  run: async (flags, io) => {
    const request = {
      ...flags,
      window_ms: windowOf(flags.since),
      keep_published_ports: flags.keepPublishedPorts,
    };
    const answer = await withMesh(flags, io, (client) =>
      client.call(meshService.SuggestPolicies, request),
    );
    const header = coverageLines(answer.coverage ? [answer.coverage] : []).map(
      (line) => `# ${oneLine(line)}\n`,
    );
    const body =
      answer.documents.map((text) => `---\n${text}`).join('') || '# No pod has a sidecar.\n';
    printMessage(io, flags.output, answer, () => header.join('') + body);
    return exitCodes.ok;
  },
});

const check = defineCommand({
  path: ['mesh', 'policy', 'check'],
  summary: 'Lists the observed calls that policies would deny, and fails if there are any',
  flags: {
    ...commonFlags,
    f: listFlag(
      'A YAML or JSON file with policies of either kind; - is standard input; repeatable',
    ),
    namespace: stringFlag('The namespace of policies that name none'),
    complete: booleanFlag('Judge as if the installed policies that the files lack were deleted'),
    failOnGaps: booleanFlag(
      'Also fail if calls may be missing from the observations, or cannot be judged',
    ),
  },
  run: async (flags, io) => {
    requireFlags({ f: flags.f.join('') });
    const policies = await readPolicyFiles(flags.f, io);
    const request = { ...flags, policies, window_ms: windowOf(flags.since) };
    const answer = await withMesh(flags, io, (client) =>
      client.call(meshService.CheckPolicies, request),
    );
    if (flags.complete && !answer.complete)
      throw new SpiffeError(
        'FAILED_PRECONDITION',
        '-complete needs a server and CRDs of version 0.6 or later',
      );
    const { cut_off: cutOff, cut_off_total: total, warnings, coverage } = answer;
    const failsOnGaps = flags.failOnGaps && coverage.some(({ gaps }) => gaps.length > 0);
    const lines = [
      ...coverageLines(coverage),
      ...warnings.map((warning) => `WARNING: ${warning}.`),
      total === 0
        ? 'No observed call would be denied.'
        : `Observed calls that would be denied: ${total}.`,
      ...(failsOnGaps ? ['The observations have gaps, and -failOnGaps is set.'] : []),
    ];
    printMessage(
      io,
      flags.output,
      answer,
      () =>
        `${total === 0 ? '' : connectionsText(cutOff, 'workload')}${lines.map(oneLine).join('\n')}\n`,
    );
    return total === 0 && !failsOnGaps ? exitCodes.ok : exitCodes.failed;
  },
});

const status = defineCommand({
  path: ['mesh', 'policy', 'status'],
  summary: 'Lists the policies, and says whether every sidecar has accepted the present ones',
  flags: { ...adminFlags, cluster: clusterFlag, namespace: stringFlag('Only this namespace') },
  run: async (flags, io) => {
    const answer = await withMesh(flags, io, (client) =>
      client.call(meshService.GetPolicyStatus, flags),
    );
    warnOfUnknownNamespace(io, flags.namespace, [answer]);
    printMessage(io, flags.output, answer, () => policyStatusText(answer));
    return exitCodes.ok;
  },
});

export const meshPolicyCommands = [check, status, suggest];

function windowOf(sinceMs: number): number {
  if (sinceMs >= 0) return Math.ceil(sinceMs);
  throw new SpiffeError('INVALID_ARGUMENT', '-since must not be negative');
}

function coverageLines(all: readonly ObservationCoverage[]): string[] {
  return all.flatMap(({ namespace, watched_ms: watchedMs, gaps }) => [
    `Namespace ${namespace} was watched for ${span(watchedMs)}. Callers that call less often are missing.`,
    ...gaps.map(({ message }) => `WARNING: ${message}.`),
  ]);
}
