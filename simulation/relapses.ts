import { registerHooks } from 'node:module';

type Edit = readonly [file: string, text: string, replacement: string];

const cache = 'agent/manager/cache.ts';
const keeper = 'agent/svid/keeper.ts';
const minting = 'agent/manager/minting.ts';
const svidState = 'agent/manager/svid-state.ts';
const sync = 'agent/manager/sync.ts';
const tokens = 'agent/manager/jwt-svids.ts';

/**
 * Known bugs as edits to today's source: bugs that the programs once had, or that were planted
 * to test a part of the simulation. The simulation must find each one. A miss shows a gap in its world or its checks.
 */
export const relapses: Readonly<Record<string, readonly Edit[]>> = {
  failedAttestorIsBelieved: [
    ['agent/callers/workload-attestation.ts', 'selectors, failed }', 'selectors, failed: [] }'],
  ],
  fastClockCostsStoredKey: [
    [keeper, "this.#apply({\n        kind: 'restored_expired',", 'void ({'],
    ['agent/svid/svid-requester.ts', 'svid?.key ?? this.#stored.key', 'svid?.key'],
  ],
  lapsedAgentStaysAttesting: [[keeper, 'this.#resume();', '']],
  expiredRootsAreKept: [['agent/svid/svid-requester.ts', ' && canVerify(cached, clock.now())', '']],
  changeDuringSigningIsMissed: [[svidState, "missed === 'entry_change' || ", '']],
  taintDuringSigningIsMissed: [
    [svidState, "missed === 'taint' && event.isTainted", 'false'],
    [minting, 'this.#options.cache.servesTainted(entryId)', 'false'],
  ],
  failedKeyStopsMinting: [
    [minting, 'this.#fail(entryId, `no key', 'await new Promise(() => {}); void (0, `'],
  ],
  futureSvidIsServed: [
    ['agent/manager/preflight.ts', 'isFromTheFuture(svid.notBeforeMs, nowMs)', 'false'],
  ],
  wrongOwnBundleIsBelieved: [
    [sync, 'before && requireOwnBundle(before.trustDomain, bundle)', 'undefined'],
  ],
  wrongPartnerBundleIsBelieved: [[sync, 'requireBundleOf(name, bundle)', '']],
  formerPartnerStays: [[sync, '!named.has(trustDomain)', 'false']],
  tokenIsKeptUnderOldName: [
    [tokens, 'keyOf(svid.spiffeId, audience)', 'keyOf(entry.spiffeId, audience)'],
  ],
  cachedTokenWaitsForServer: [[tokens, 'this.#maxWaitMs(known, renewal)', 'mintTimeoutMs']],
  pendingNameIsRemoved: [
    ['sds/service.ts', 'delta_pending_grace ?? Infinity', 'delta_pending_grace ?? 10_000'],
  ],
  unknownKeyRefusesBundle: [
    ['common/x509/bundle-document.ts', 'errors.push(error)', 'throw error'],
  ],
  emptyPartnerIsServed: [
    ['agent/endpoints/x509-responses.ts', 'x509Authorities.length > 0', 'true'],
  ],
  deletedEntryStays: [[cache, 'for (const id of removed) this.#remove(id);', '']],
  oneSelectorIsEnough: [
    [
      'agent/manager/records.ts',
      'record.texts.isSubsetOf(texts)',
      '!record.texts.isDisjointFrom(texts)',
    ],
  ],
  changedSelectorsAreIgnored: [
    [cache, '!sameSelectors(before.selectors, entry.selectors) || ', ''],
  ],
  openStreamKeepsDeletedEntry: [['agent/manager/subscriptions.ts', 'member !== record', 'true']],
  newCallerGetsDeletedEntry: [
    ['agent/manager/subscriptions.ts', 'this.#index.removeEntry(record);', ''],
  ],
  everyoneIsDelegate: [
    [
      'agent/endpoints/delegated-identity.ts',
      'options.authorizedDelegates.includes(spiffeId)',
      'true',
    ],
  ],
  recreatedEntryIsHeldBack: [
    [
      'agent/manager/older-revisions.ts',
      'isDeepStrictEqual({ ...entry, revisionNumber: known.revisionNumber }, known)',
      'known.createdAtMs === entry.createdAtMs',
    ],
  ],
  agentGetsEntriesOfAllNodes: [
    ['server/cache/entry-index.ts', 'this.#byParent.get(parent)?', 'this.#byId'],
  ],
  completedPodEntitlesNode: [['server/registrar/model/pod.ts', '!hasEnded && ', '']],
  incompleteViewIsUsed: [
    [
      'server/cluster/cluster-view.ts',
      '.every((watch) => watch.isComplete',
      '.some((watch) => watch.isComplete',
    ],
  ],
  listMissesDeletions: [['common/kube/list-watch.ts', 'gone.difference(newer)', '[]']],
  emptyTableIsServed: [['mesh/destinations/table.ts', "toString(36) : ''", "toString(36) : '0'"]],
  strictPodIsCalledInPlaintext: [['server/mesh/model/routes.ts', "outcome === 'refused' || ", '']],
  newOwnerInheritsPeers: [['server/mesh/model/table-builder.ts', '!hasNewOwner &&', '']],
  tokenIsKeptForAnyAudience: [[tokens, '...[...new Set(audience)].sort()', 'audience[0]']],
  audiencesShareOneRequest: [[tokens, 'keyOf(entry.spiffeId, audience)]', 'entry.spiffeId]']],
  banIsNotChecked: [
    ['server/attestation/agents.ts', 'standsFor(svid.serialNumber, agent[field]) &&', ''],
  ],
  agentExpiresWithoutDatabase: [['server/attestation/extensions.ts', 'limitMs === 0', 'true']],
  serverWithoutDatabaseGetsNoAgents: [['common/http/health.ts', 'state.serving ?? ', '']],
  withdrawnAgentKeepsStreams: [['agent/serving.ts', 'listener(this.reason())', 'void listener']],
  evictedAgentStaysOut: [['agent/svid/denial.ts', "    'AGENT_NOT_ATTESTED',\n", '']],
  leafIsServedBeforeItsRoot: [
    [
      'agent/manager/entry-svids.ts',
      "{ kind: 'authority_unknown', svid }",
      "{ kind: 'verified', svid }",
    ],
  ],
  unknownPoliciesAllowAll: [
    ['server/mesh/cluster-mesh.ts', 'this.isKubernetes ? this.#policyWatches : []', '[]'],
  ],
  changedPolicyStaysCached: [
    ['server/mesh/policy/policy-set.ts', 'this.#lists.delete(namespace);', ''],
  ],
  grantIsPrefixOfOtherPort: [['mesh/policy/grants.ts', '`${first};`', '`${first}`']],
  pathPrefixSplitsSegment: [
    ['mesh/sidecar/request-policy.ts', '{ prefix: `${prefix}/` }', '{ prefix }'],
  ],
  deniedConnectionStaysOpen: [
    ['mesh/policy/grant-chains.ts', 'isCallerDenied || mustClose(chain)', 'isCallerDenied'],
  ],
  clusterPolicySelectsAllNamespaces: [
    ['server/mesh/policy/policy-set.ts', 'parsed.namespaceSelector ?? []', '[]'],
  ],
  callerSelectorMatchesAll: [
    ['server/mesh/policy/caller-index.ts', 'requirementsOf(namespaceSelector)', '[]'],
  ],
  rangeLosesLastPort: [['mesh/sidecar/request-policy.ts', 'end: last + 1', 'end: last']],
  wholePathIsPrefix: [['mesh/sidecar/request-policy.ts', '{ exact: path }', '{ prefix: path }']],
  requestsIgnoreNetworks: [['mesh/sidecar/request-policy.ts', ', isFromNetwork]', ']']],
  requestsIgnoreBlocks: [['mesh/sidecar/request-policy.ts', ', { not_id: isBlocked }', '']],
  sidecarKeepsFirstLabels: [['agent/mesh/sidecar-pod.ts', '(labels = readLabels())', 'labels']],
};

/** Patches the modules as they load, so call it before importing them. No file is written. */
export function applyOnLoad(edits: readonly Edit[]): void {
  registerHooks({
    load(url, context, next) {
      const loaded = next(url, context);
      const own = edits.filter(([file]) => url === new URL(`../${file}`, import.meta.url).href);
      if (own.length === 0) return loaded;
      const source = Buffer.from(loaded.source as Uint8Array).toString();
      return { ...loaded, source: own.reduce(applyEdit, source) };
    },
  });
}

function applyEdit(source: string, [file, text, replacement]: Edit): string {
  const parts = source.split(text);
  if (parts.length === 2) return parts.join(replacement);
  throw new Error(`simulation/relapses.ts expects ${JSON.stringify(text)} once in ${file}`);
}
