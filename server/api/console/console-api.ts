import type { Clock } from '../../../common/clock/clock.ts';
import { SpiffeError } from '../../../common/errors/spiffe-error.ts';
import type { ServedMethod } from '../../../common/rpc/contract.ts';
import { serveUnary } from '../../../common/rpc/serve.ts';
import { consoleService } from '../../../common/rpc/services/server-console.ts';
import { reviewViewer } from '../../console/review-viewer.ts';
import { answerJson } from '../../console/sheets/answer.ts';
import { takeSurvey, type Sources, type Survey } from '../../console/survey/survey.ts';

/** Serves `sigil.server.v1.Console`. All viewers share one survey, so more viewers cost no more. */
export function consoleApi(sources: Sources, clock: Clock): readonly ServedMethod[] {
  const { registrars } = sources;
  let survey: Promise<Survey> | undefined;
  const expireSurvey = () => void clock.after(surveyTtlMs, () => (survey = undefined));
  return [
    serveUnary(consoleService.GetSheet, async ({ path, query, viewer }) => {
      if (!viewer) throw new SpiffeError('INVALID_ARGUMENT', 'viewer is required');
      survey ??= takeSurvey(sources, clock.now()).finally(expireSurvey);
      return { json: await answerJson(await survey, viewer, path, query) };
    }),
    serveUnary(consoleService.ReviewViewer, async ({ cluster, token }, { signal }) => {
      const registrar = registrars.find(
        ({ name }) => name === cluster || (cluster === '' && registrars.length === 1),
      );
      if (registrar === undefined)
        throw new SpiffeError(
          'FAILED_PRECONDITION',
          '-cluster must name a cluster of server.registration',
        );
      return reviewViewer(registrar, token, signal);
    }),
  ];
}

const surveyTtlMs = 2_000;
