import { Groups } from '../../../common/collections/groups.ts';
import { stableName } from '../observations/fact.ts';
import { presentName } from '../observations/present-name.ts';
import type { ReportInput } from '../report/report-input.ts';
import { mapSteps, type Steps } from '../report/steps.ts';
import { kindOf, type JoinedWorkload } from './workload-selector.ts';

/**
 * Returns the name of the service account of each workload that shares it with no other. Any new
 * pod may get `default`, and a bare pod has no members.
 */
export function* findOwnAccounts(
  { objects, observations }: Pick<ReportInput, 'objects' | 'observations'>,
  namespace: string,
  workloads: readonly JoinedWorkload[],
): Steps<Map<JoinedWorkload, string>> {
  const joined = new Map(workloads.flatMap(({ name, runs }) => runs.map((run) => [run, name])));
  const nameOf = (workload: string) => joined.get(stableName(workload)) ?? stableName(workload);
  /** The workloads by service account, and by the SPIFFE ID with which they called. */
  const users = new Groups<string>();
  const accounts = new Groups<string>();
  yield* mapSteps(objects.podsByNamespace.of(namespace), ({ account, workload }) => {
    users.add(account, nameOf(workload));
    accounts.add(nameOf(workload), account);
  });
  // A job that uses the account may not run now.
  yield* mapSteps(
    workloads.flatMap(({ calls }) => calls),
    ({ from }) => {
      if (from.workload !== '')
        users.add(from.spiffe_id, nameOf(presentName(observations, from.workload)));
    },
  );
  const own = new Map<JoinedWorkload, string>();
  yield* mapSteps(workloads, (workload) => {
    const [first] = workload.pods;
    if (first === undefined || kindOf(workload) === 'Pod') return;
    const name = first.account.slice(namespace.length + 1);
    const isShared = [first.account, ...objects.idsOf(first)].some((key) =>
      users
        .of(key)
        .values()
        .some((user) => user !== workload.name),
    );
    if (name !== 'default' && !isShared && accounts.of(workload.name).size === 1)
      own.set(workload, name);
  });
  return own;
}
