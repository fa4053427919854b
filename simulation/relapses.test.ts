import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { relapses } from './relapses.ts';

/** The disturbances and the first seed only shorten the search. */
const searches: Record<string, [kinds: string, seed: number, violation: RegExp]> = {
  failedAttestorIsBelieved: ['attestorFails', 1, /refused for good/],
  fastClockCostsStoredKey: [
    'clockJumps,programsRestart',
    1,
    /agent1 is not active|gave up its stored/,
  ],
  lapsedAgentStaysAttesting: ['clockJumps', 2, /is not active/],
  expiredRootsAreKept: ['nodeSleeps', 3, /agent3 is not active: .*unknown authority/],
  changeDuringSigningIsMissed: ['entryChangesWhileSigned', 1, /outdated DNS names/],
  taintDuringSigningIsMissed: ['x509AuthorityIsReplaced', 1, /of a tainted/],
  failedKeyStopsMinting: ['keysCannotBeMade', 1, /expired although/],
  futureSvidIsServed: ['clockJumps,entryChangesWhileSigned', 10, /from the future/],
  wrongOwnBundleIsBelieved: [
    'bundlesAreWrong',
    1,
    /foreign root|empty bundle|of other\.test|is not served/,
  ],
  wrongPartnerBundleIsBelieved: [
    'bundlesAreWrong,entryChangesWhileSigned',
    1,
    /foreign root for partner/,
  ],
  formerPartnerStays: ['entryChangesWhileSigned', 1, /is told an outdated bundle/],
  tokenIsKeptUnderOldName: ['nameMoves', 1, /not its name/],
  cachedTokenWaitsForServer: ['tokenAgesInOutage', 1, /waited \d+ ms/],
  pendingNameIsRemoved: ['podIsReplaced', 1, /called removed/],
  unknownKeyRefusesBundle: ['partnerChangesKeys', 4, /outdated bundle of the partner/],
  emptyPartnerIsServed: ['partnerChangesKeys', 1, /empty bundle of partner/],
  deletedEntryStays: ['entryIsDeleted', 1, /without an entry|is not denied/],
  oneSelectorIsEnough: ['entryIsDeleted', 1, /not its name|unasked/],
  changedSelectorsAreIgnored: ['entryIsDeleted', 1, /without an entry/],
  openStreamKeepsDeletedEntry: ['entryIsDeleted', 1, /without an entry|is still/],
  newCallerGetsDeletedEntry: ['entryIsDeleted', 1, /without an entry|is not denied/],
  everyoneIsDelegate: ['entryIsDeleted', 1, /may use the Delegated Identity API/],
  recreatedEntryIsHeldBack: ['entryIsCreatedAgain', 1, /identity of a deleted entry/],
  agentGetsEntriesOfAllNodes: ['entryIsDeleted', 1, /not its name|unasked/],
  completedPodEntitlesNode: ['podsChange', 1, /holds .* but its pods are/],
  incompleteViewIsUsed: ['watchesFail', 1, /falls back to plaintext|refused for good/],
  listMissesDeletions: ['watchesFail', 3, /but its pods are|did not own|has .* at .*, not/],
  emptyTableIsServed: ['watchesFail', 1, /falls back to plaintext/],
  strictPodIsCalledInPlaintext: ['podsChange', 1, /has plaintext at 10\.96/],
  newOwnerInheritsPeers: ['serviceLosesItsPods', 1, /at its former address/],
  tokenIsKeptForAnyAudience: ['podIsReplaced', 1, /for the audience/],
  audiencesShareOneRequest: ['podIsReplaced', 1, /for the audience/],
  banIsNotChecked: ['agentIsRemoved', 1, /banned or evicted, but is active/],
  agentExpiresWithoutDatabase: ['databaseFails', 1, /expired although|agent1 is not active/],
  serverWithoutDatabaseGetsNoAgents: ['databaseFails', 1, /expired although/],
  withdrawnAgentKeepsStreams: ['agentIsRemoved', 1, /still serves the stream/],
  evictedAgentStaysOut: ['agentIsRemoved', 1, /but is active|gets no token|is not active/],
  leafIsServedBeforeItsRoot: ['x509AuthorityIsReplaced', 1, /its bundle does not verify/],
  unknownPoliciesAllowAll: ['watchesFail', 1, /which no policy allowed/],
  changedPolicyStaysCached: ['policiesChange', 1, /which is (denied|allowed)/],
  grantIsPrefixOfOtherPort: ['policiesChange', 1, /accepts a connection .* on port 8080/],
  pathPrefixSplitsSegment: ['policiesChange', 1, /accepts \w+ \/ab /],
  deniedConnectionStaysOpen: ['policiesChange', 1, /open, which is denied/],
  clusterPolicySelectsAllNamespaces: [
    'policiesChange',
    1,
    /which is (denied|allowed)|no policy allowed/,
  ],
  callerSelectorMatchesAll: ['policiesChange', 1, /accepts .* of spiffe:/],
  rangeLosesLastPort: ['policiesChange', 1, /refuses (GET|POST) /],
  wholePathIsPrefix: ['policiesChange', 1, /accepts \w+ \/a\S/],
  requestsIgnoreNetworks: ['policiesChange', 1, /accepts (GET|POST) \S+ of 10\./],
  requestsIgnoreBlocks: ['policiesChange', 1, /accepts GET \S+ of \S+outsider/],
  sidecarKeepsFirstLabels: ['policiesChange', 1, /which is (denied|allowed)|no policy allowed/],
};

for (const name of Object.keys(relapses)) {
  test(`the simulation finds the relapse ${name}`, async () => {
    const [kinds, seed, violation] = searches[name] ?? assert.fail('it has no search');
    const flags = `--relapse ${name} --only ${kinds} --from ${seed} --to ${seed + 30} --days 3`;
    const output = await new Promise<string>((resolve) => {
      const args = [join(import.meta.dirname, 'simulate.ts'), ...flags.split(' ')];
      execFile(process.execPath, args, (_, stdout, stderr) => resolve(stdout + stderr));
    });
    assert.match(/VIOLATION: .*/.exec(output)?.[0] ?? assert.fail(output), violation);
  });
}
