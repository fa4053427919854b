// Sigil never merges two copies of the state. The one that a server does not continue with goes into
// a Secret of its own, and stays there until an operator deletes it.
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { ClaimedSecret, type SecretApi } from './claimed-secret.ts';
import type { StateCopy } from './state-copy.ts';

interface SecretName {
  readonly namespace: string;
  readonly name: string;
}

export const whenDiverged =
  'find out which entries, bans and blocks it alone holds, and create them again; see "Two copies have diverged" in docs/outages.md';

/** Stores a copy, unless it is stored already, and returns the label of its Secret. Throws STORAGE_UNAVAILABLE. */
export async function keepDivergedCopy(
  api: SecretApi,
  state: SecretName,
  copy: StateCopy,
): Promise<string> {
  const slots = await readSlots(api, state);
  const same = slots.find(({ stored }) => stored?.equals(copy.values.state));
  if (same !== undefined) return same.secret.label;
  for (const { secret, stored } of slots) {
    if (stored !== undefined) continue;
    // Another server may have filled it since it was read.
    if ((await secret.claim())['state'] !== undefined) continue;
    await secret.write(copy.values);
    return secret.label;
  }
  throw new SpiffeError(
    'STORAGE_UNAVAILABLE',
    `${copy.label} has diverged, and the ${slots.length} Secrets ${state.name}-diverged-* for such copies are full: move one of them to a file, as "Two copies have diverged" in docs/outages.md shows`,
  );
}

/** Returns the labels of the Secrets that hold such a copy. Throws STORAGE_UNAVAILABLE. */
export async function listDivergedCopies(api: SecretApi, state: SecretName): Promise<string[]> {
  const slots = await readSlots(api, state);
  return slots.filter(({ stored }) => stored !== undefined).map(({ secret }) => secret.label);
}

/** The names are fixed, so that the server's role can list them. */
function readSlots(api: SecretApi, { namespace, name }: SecretName) {
  return Promise.all(
    [1, 2, 3, 4, 5].map(async (slot) => {
      const secret = new ClaimedSecret(api, namespace, `${name}-diverged-${slot}`, 'none');
      return { secret, stored: (await secret.read())['state'] };
    }),
  );
}
