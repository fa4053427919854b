import { hash } from 'node:crypto';
import { allKeys, planEntry, type EntryStep } from './entry-plan.ts';
import { planFederation, type FederationStep } from './federation-plan.ts';
import type { Situation } from './situation.ts';

export interface WholePlan {
  readonly entries: readonly EntryStep[];
  readonly federation: readonly FederationStep[];
  /** Stands for exactly the `adopt` steps and their consequences; empty when there are none. */
  readonly confirmation: string;
}

/** All that a registrar would do once its delays have passed. */
export function wholePlan(situation: Situation): WholePlan {
  const entries = [...allKeys(situation)].flatMap((key) => planEntry(situation, key, () => true));
  const federation = planFederation(situation, () => true);
  const adopted = [
    ...entries.flatMap((step) =>
      step.action === 'adopt' ? `${step.entry.id} ${step.reason}` : [],
    ),
    ...federation.flatMap((step) =>
      step.action === 'adopt' ? `/${step.relationship.trustDomain} ${step.reason}` : [],
    ),
  ].sort();
  const digest = hash('sha256', JSON.stringify([situation.settings.name, adopted]));
  return { entries, federation, confirmation: adopted.length === 0 ? '' : digest.slice(0, 12) };
}
