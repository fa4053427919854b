import type { Wish } from '../model/wish.ts';
import { planEntry } from '../plan/entry-plan.ts';
import { foreignReason, type Situation } from '../plan/situation.ts';

/** The reasons of conditions, events, metrics and explanations; the gravest comes first. */
export const reasons = [
  'InvalidSpec',
  'RenderFailed',
  'EntryRefused',
  'FetchFailed',
  'NotOwned',
  'Pending',
  'Registered',
  'Masked',
  'Unscheduled',
  'NotSelected',
] as const;

export interface Verdict {
  readonly reason: (typeof reasons)[number];
  readonly message: string;
}

/** What became of a wish. */
export function verdictOf(situation: Situation, wish: Wish): Verdict {
  if (wish.kind !== 'wanted') return { reason: reasonOfKind[wish.kind], message: wish.reason };
  const winner = situation.model.wishes.findWinner(wish.key) ?? wish;
  if (winner !== wish)
    return { reason: 'Masked', message: `${winner.source} asks for the same entry and is older` };
  const [step] = planEntry(situation, wish.key, () => false);
  if (step === undefined) return { reason: 'Registered', message: wish.entry.spiffeId };
  if (step.action === 'blocked') return { reason: 'EntryRefused', message: step.reason };
  if (step.action === 'foreign') return { reason: 'NotOwned', message: step.reason };
  if (step.action === 'adopt')
    return { reason: 'NotOwned', message: foreignReason(`entry ${step.entry.id}`, undefined) };
  const why = situation.settings.isDryRun ? ': dry_run is set' : ' yet';
  return { reason: 'Pending', message: `${wish.entry.spiffeId} is not written${why}` };
}

const reasonOfKind = {
  needless: 'NotSelected',
  unscheduled: 'Unscheduled',
  unrendered: 'RenderFailed',
  refused: 'EntryRefused',
} as const;
