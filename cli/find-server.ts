import type { CliIo } from '../common/cli/command.ts';
import { stringFlag, type FlagValues } from '../common/cli/flags.ts';
import { messageOf, SpiffeError } from '../common/errors/spiffe-error.ts';
import { findComposeFolder } from './compose/choose-project.ts';
import { findComposeServer } from './compose/compose-server.ts';
import type { Server } from './server.ts';

export const serverFlags = {
  context: stringFlag('The context of the kubeconfig; by default its current one'),
  kubeconfig: stringFlag('The kubeconfig; by default $KUBECONFIG or ~/.kube/config'),
  sigilNamespace: stringFlag(
    'The namespace in which Sigil is installed; by default it is searched',
  ),
  project: stringFlag('The Compose project; by default the one that runs from this folder'),
};

type ServerChoice = FlagValues<typeof serverFlags> & { readonly isChange?: boolean };

/** Returns the server of the Compose project in this folder, or else that of the cluster. A flag decides instead. */
export async function findServer(choice: ServerChoice, io: CliIo): Promise<Server> {
  return (await findProject(choice, io)) ?? findClusterInstead(choice, io);
}

/** Finds the cluster after `findProject` has found nothing. A user without a kubeconfig may have meant a project. */
function findClusterInstead(choice: ServerChoice, io: CliIo): Promise<Server> {
  return findCluster(choice, io).catch((error: unknown) => {
    const reason = messageOf(error);
    if (namesCluster(choice) || !reason.startsWith('there is no kubeconfig')) throw error;
    throw new SpiffeError(
      'NOT_FOUND',
      `${reason}, and no meshed Compose project runs from this folder; start one with "sigil compose up --wait"`,
    );
  });
}

/** Returns the server of the chosen Compose project, or undefined if the choice is a cluster. */
export async function findProject(choice: ServerChoice, io: CliIo) {
  if (!namesCluster(choice)) return findComposeServer(choice, io);
  refuseProject(choice);
  return undefined;
}

export async function findCluster(
  choice: ServerChoice & { readonly mayBeUnready?: boolean },
  io: CliIo,
): Promise<Server> {
  refuseProject(choice);
  const { findClusterServer } = await import('./cluster-server.ts');
  return findClusterServer({ ...choice, isBesideCompose: findComposeFolder() !== undefined }, io);
}

function namesCluster({ context, kubeconfig, sigilNamespace }: ServerChoice): boolean {
  return context + kubeconfig + sigilNamespace !== '';
}

function refuseProject({ project }: ServerChoice): void {
  if (project !== '')
    throw new SpiffeError('USAGE', '-project cannot be used with a command or flag for clusters');
}
