// Decides with which of several copies of the state a server continues.
import { parseJournal } from '../ca/journal.ts';
import { includes, isNewer, type StateCopy } from './state-copy.ts';
import { findUnpacked, type StoredState } from './state-format.ts';

interface Choice {
  readonly chosen: StateCopy | undefined;
  /** The copies that hold changes which the chosen one lacks. */
  readonly diverged: readonly StateCopy[];
}

/** What decides between copies that have diverged. */
interface Candidate {
  readonly copy: StateCopy;
  readonly caIds: ReadonlySet<string>;
  readonly hasValidCa: boolean;
  readonly restoredAtMs: number;
}

/**
 * Chooses the newest copy. If several have diverged, the first one with a valid CA decides the
 * installation. Of the copies that share a CA with it, the one with the latest restore wins, and
 * then the one with the most changes. So two servers that compare the same copies agree.
 */
export function chooseCopy(copies: readonly StateCopy[], nowMs: number): Choice {
  const candidates = newestOf(copies).map((copy) => candidateOf(copy, nowMs));
  const leader = candidates.find(({ hasValidCa }) => hasValidCa) ?? candidates[0];
  if (leader === undefined) return { chosen: undefined, diverged: [] };
  const [winner = leader] = candidates
    .filter((other) => other === leader || !other.caIds.isDisjointFrom(leader.caIds))
    .toSorted(
      (a, b) => b.restoredAtMs - a.restoredAtMs || b.copy.source.revision - a.copy.source.revision,
    );
  const others = candidates.filter(({ copy }) => copy.digest !== winner.copy.digest);
  return { chosen: winner.copy, diverged: others.map(({ copy }) => copy) };
}

/** Returns the copies that no other one continues. Each takes the place of the first that it includes. */
export function newestOf(copies: readonly StateCopy[]): StateCopy[] {
  const place = (copy: StateCopy) => copies.findIndex((other) => includes(copy, other));
  return copies
    .filter((copy) => !copies.some((other) => isNewer(other, copy)))
    .toSorted((a, b) => place(a) - place(b));
}

function candidateOf(copy: StateCopy, nowMs: number): Candidate {
  const tables = (findUnpacked(copy.values.state) as StoredState | undefined)?.tables ?? {};
  const journals = (tables['ca_journals']?.['data'] ?? []) as readonly { hex: string }[];
  const restores = (tables['enrollment_restores']?.['restored_at_ms'] ?? []) as readonly number[];
  const cas = journals.flatMap(({ hex }) => readCas(Buffer.from(hex, 'hex')));
  return {
    copy,
    caIds: new Set(cas.map(({ authorityId }) => authorityId)),
    hasValidCa: cas.some(({ notAfterMs }) => notAfterMs > nowMs),
    restoredAtMs: Math.max(0, ...restores),
  };
}

function readCas(journal: Buffer) {
  try {
    return parseJournal(journal).x509;
  } catch {
    // The server reports a damaged journal if it needs that one.
    return [];
  }
}
