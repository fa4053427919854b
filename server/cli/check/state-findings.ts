import { findingsAbout, type CheckHost, type Finding } from '../../../common/catalog/finding.ts';
import { messageOf } from '../../../common/errors/spiffe-error.ts';
import { listDivergedCopies, whenDiverged } from '../../state/diverged-copies.ts';
import type { StateConfig } from '../../state/state-config.ts';
import { secretApiOf, type StateHost } from '../../state/state-secrets.ts';

const { ok, warning } = findingsAbout('The running server');

/** Warns of each copy of the state that a server has set aside. */
export async function checkDivergedCopies(
  config: StateConfig,
  host: Pick<CheckHost, 'env' | 'clock'> & Pick<StateHost, 'secretApi'>,
): Promise<Finding[]> {
  const what = 'a single history of the state';
  try {
    const labels = await listDivergedCopies(secretApiOf(config, host), config);
    if (labels.length === 0) return [ok(what)];
    return labels.map((label) =>
      warning(what, `${label} holds a copy with changes that this server lacks`, whenDiverged),
    );
  } catch (error) {
    return [
      warning(what, `not checked: ${messageOf(error)}`, 'grant the rights in docs/storage.md'),
    ];
  }
}
