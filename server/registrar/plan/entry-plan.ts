import { isDeepStrictEqual } from 'node:util';
import {
  entryDefaults,
  type RegistrationEntry,
} from '../../../common/spiffe/registration-entry.ts';
import type { WantedEntry } from '../model/wish.ts';
import { foreignReason, type MayRemove, type Situation } from './situation.ts';

export type EntryStep = { readonly reason: string } & (
  | { readonly action: 'create'; readonly entry: WantedEntry }
  | { readonly action: 'blocked'; readonly entry: WantedEntry }
  /** `place` changes only the origin, which agents do not see. A person confirms `adopt`. */
  | {
      readonly action: 'update' | 'place' | 'delete' | 'keep' | 'adopt' | 'foreign';
      readonly entry: RegistrationEntry;
    }
);

/** Every key that is wanted or stored. */
export function allKeys({ model, entries }: Situation): ReadonlySet<string> {
  return new Set([...model.wishes.keys(), ...entries.keys()]);
}

/** What makes the stored entries of one key equal to the wanted one. Each step has the entry as it will be. */
export function planEntry(situation: Situation, key: string, mayRemove: MayRemove): EntryStep[] {
  const { model, entries, settings } = situation;
  const wanted = model.wishes.findWinner(key)?.entry;
  const stored = entries.of(key);
  const chosen =
    wanted && (stored.find(({ origin }) => origin?.owner === settings.name) ?? stored[0]);
  return [
    wanted && planWanted(situation, wanted, chosen, mayRemove),
    ...stored
      .filter((entry) => entry !== chosen)
      .map((entry) => planUnwanted(situation, entry, mayRemove)),
  ].filter((step) => step !== undefined);
}

function planWanted(
  situation: Situation,
  wanted: WantedEntry,
  stored: RegistrationEntry | undefined,
  mayRemove: MayRemove,
): EntryStep | undefined {
  if (stored !== undefined && stored.origin === undefined) {
    const changed = changedFields(stored, wanted).join(', ');
    const reason =
      changed === '' ? 'it is as its source asks' : `its source will change ${changed}`;
    return { action: 'adopt', entry: { ...stored, origin: wanted.origin }, reason };
  }
  if (stored !== undefined && stored.origin?.owner !== wanted.origin.owner) {
    return {
      action: 'foreign',
      entry: stored,
      reason: foreignReason(`entry ${stored.id}`, stored.origin?.owner),
    };
  }
  const obstacle =
    findObstacle(situation, wanted) ??
    (stored === undefined ? findNarrower(situation, wanted) : undefined);
  if (obstacle !== undefined) return { action: 'blocked', entry: wanted, reason: obstacle };
  if (stored === undefined) return { action: 'create', entry: wanted, reason: 'it does not exist' };
  const origin = withLeavingNodes(wanted, stored, mayRemove);
  const changed = changedFields(stored, wanted);
  if (changed.length > 0) {
    return {
      action: 'update',
      entry: { ...stored, ...wanted, origin },
      reason: `it differs in ${changed.join(', ')}`,
    };
  }
  if (isDeepStrictEqual(origin, stored.origin)) return undefined;
  return {
    action: 'place',
    entry: { ...stored, origin },
    reason: 'its nodes or its source changed',
  };
}

function planUnwanted(
  situation: Situation,
  entry: RegistrationEntry,
  mayRemove: MayRemove,
): EntryStep | undefined {
  const { name: owner, entryIdPrefix: prefix } = situation.settings;
  if (entry.origin === undefined && prefix !== '' && entry.id.startsWith(prefix)) {
    const reason = `its ID begins with "${prefix}" and nothing asks for it: it will be DELETED`;
    return { action: 'adopt', entry: { ...entry, origin: { owner, source: '' } }, reason };
  }
  if (entry.origin?.owner !== owner) return undefined;
  const reason = findReasonToKeep(situation, entry);
  if (reason !== undefined) return { action: 'keep', entry, reason };
  return isOfReplacedNode(situation, entry) || mayRemove(entry.id)
    ? { action: 'delete', entry, reason: 'nothing asks for it any more' }
    : undefined;
}

/** A mistake in an edit must not take the identity from a running pod. */
function findReasonToKeep(situation: Situation, entry: RegistrationEntry): string | undefined {
  const cause = situation.model.findCause(entry);
  if (cause === undefined) return undefined;
  const { resource, subject } = cause;
  const wishes = situation.model.wishes.ofSubject(subject);
  const successor = wishes.find(({ source }) => source === resource.source);
  if (successor?.kind === 'needless') {
    const isReplaced = wishes.some(
      (wish) => wish.kind === 'wanted' && findObstacle(situation, wish.entry) === undefined,
    );
    return isReplaced ? undefined : 'what displaces this fallback cannot be stored';
  }
  if (successor?.kind === 'refused') return successor.reason;
  return successor?.kind === 'wanted' ? findObstacle(situation, successor.entry) : resource.fault;
}

/** Rights go by SPIFFE ID. An account's entry would give all its containers an ID that somebody reserved for some. */
function findNarrower({ entries }: Situation, wanted: WantedEntry): string | undefined {
  const other = wanted.origin.nodes && entries.findClaim(wanted.spiffeId);
  return other && `entry ${other.id} has this SPIFFE ID, and was made by hand or has privileges`;
}

/** The alias has the node's name, so the agent of the old node would get the identities of the new one. */
function isOfReplacedNode({ model }: Situation, { origin }: RegistrationEntry): boolean {
  return (
    origin?.source.startsWith('Node/') === true && model.wishes.ofSubject(origin.source).length > 0
  );
}

function findObstacle({ bundles }: Situation, { federatesWith }: WantedEntry): string | undefined {
  const missing = federatesWith.find((trustDomain) => !bundles.has(trustDomain));
  return missing && `spec.federatesWith: the server has no bundle of ${missing}`;
}

function withLeavingNodes(
  { origin }: WantedEntry,
  stored: RegistrationEntry,
  mayRemove: MayRemove,
) {
  if (origin.nodes === undefined) return origin;
  const leaving = new Set(stored.origin?.nodes).difference(new Set(origin.nodes));
  const staying = [...leaving].filter((node) => !mayRemove(`Node/${node}`));
  return { ...origin, nodes: [...origin.nodes, ...staying].sort() };
}

/** Lists are compared as sets, as spire-controller-manager does. */
function changedFields(stored: RegistrationEntry, wanted: WantedEntry): string[] {
  const plain = (value: unknown) => (Array.isArray(value) ? value.toSorted().join(' ') : value);
  return comparedFields.filter((name) => plain(stored[name]) !== plain(wanted[name]));
}

const comparedFields = Object.keys(entryDefaults) as (keyof typeof entryDefaults)[];
