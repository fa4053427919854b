import type { Clock } from '../../../common/clock/clock.ts';
import { SpiffeError } from '../../../common/errors/spiffe-error.ts';
import type { ServedMethod } from '../../../common/rpc/contract.ts';
import { serveUnary } from '../../../common/rpc/serve.ts';
import { terminalService } from '../../../common/rpc/services/server-console.ts';
import type { Sources } from '../../console/survey/survey.ts';

/**
 * Serves `sigil.server.v1.Terminal`. Each call takes a new survey, so a script sees its own
 * changes.
 */
export function terminalApi(sources: Sources | undefined, clock: Clock): readonly ServedMethod[] {
  return [
    serveUnary(terminalService.GetSheet, async ({ path, query }) => {
      if (sources === undefined)
        throw new SpiffeError(
          'FAILED_PRECONDITION',
          'server.console_socket_path must be set: without it the server keeps no reports and no history',
        );
      const { takeSurvey } = await import('../../console/survey/survey.ts');
      const { answerJson } = await import('../../console/sheets/answer.ts');
      const viewer = { name: '', sees_all: true, namespaces: [] };
      return {
        json: await answerJson(await takeSurvey(sources, clock.now()), viewer, path, query),
      };
    }),
  ];
}
