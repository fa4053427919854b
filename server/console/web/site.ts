import { readFileSync } from 'node:fs';
import type { Clock } from '../../../common/clock/clock.ts';
import { hasCode, messageOf } from '../../../common/errors/spiffe-error.ts';
import type { HttpResponse, HttpRequest } from '../../../common/http/http-server.ts';
import type { Logger } from '../../../common/log/logger.ts';
import { RpcError } from '../../../common/rpc/client/rpc-error.ts';
import type { Answer, Sheet, Viewer } from '../sheet.ts';
import { sentence, verdict } from '../wording.ts';
import { framed } from './frame.ts';
import { Authenticator } from './login/authenticator.ts';
import { seesAll, type Login } from './login/login.ts';
import { isLoopback } from './loopback.ts';
import { sheetView, verdictView } from './sheet-view.ts';

interface SiteOptions {
  readonly ask: (question: { path: string; query: string; viewer: Viewer }) => Promise<Answer>;
  readonly login: Login | undefined;
  /** The public URL, which is accepted in addition to loopback. */
  readonly url: URL | undefined;
  readonly clock: Clock;
  readonly log: Logger;
}

/** Returns the handler for all console requests. */
export function createSite(options: SiteOptions): (request: HttpRequest) => Promise<HttpResponse> {
  const { ask, login, url, clock, log } = options;
  const authenticator = login && new Authenticator({ ...options, login });
  const files = new Map(
    Object.entries({ '/console.css': 'text/css', '/icon.svg': 'image/svg+xml' }).map(
      ([path, contentType]) => [
        path,
        { status: 200, contentType, body: readFileSync(import.meta.dirname + path, 'utf8') },
      ],
    ),
  );

  async function page(request: HttpRequest): Promise<HttpResponse> {
    const { path, query } = request;
    let viewer: Viewer | undefined;
    try {
      const admitted = (await authenticator?.admit(request)) ?? seesAll('');
      if ('status' in admitted) return admitted;
      viewer = admitted;
      const { sheet = notFound, gaps, atMs, trustDomain } = await ask({ path, query, viewer });
      const visit = { path, query, viewer, atMs };
      const title = (path === '/' ? sheet.verdict?.state : undefined) ?? sheet.title;
      const warnings = gaps.map((gap) =>
        verdictView(verdict('warn', 'This page is incomplete', gap)),
      );
      return framed(
        { status: sheet === notFound ? 404 : 200, title, trustDomain, visit },
        warnings,
        sheetView(sheet, visit),
      );
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      log.warn('Failed to get a console page from the server', { error });
      const visit = {
        path,
        query,
        viewer: viewer ?? { ...seesAll(''), sees_all: false },
        atMs: clock.now(),
      };
      return framed(
        { status: 503, title: 'No answer', visit },
        sheetView(noAnswer(error, viewer), visit),
      );
    }
  }

  return async (request) => {
    const answer: HttpResponse =
      findRefusal(request, url) ?? files.get(request.path) ?? (await page(request));
    return { ...answer, headers: { ...securityHeaders, ...answer.headers } };
  };
}

function findRefusal(
  { host, method, path, origin = '' }: HttpRequest,
  url: URL | undefined,
): HttpResponse | undefined {
  const refusal = (status: number, text: string) => ({
    status,
    contentType: 'text/plain',
    body: `${text}\n`,
  });
  // Any site can point a name of its own at 127.0.0.1 (DNS rebinding), but it cannot change this header.
  if (host !== url?.host && !isLoopback(host.replace(/:\d+$/, '')))
    return refusal(421, 'Host must be localhost, a loopback address, or the host of -url');
  if (method === 'GET' || method === 'HEAD') return undefined;
  if (method !== 'POST' || !['/login', '/logout'].includes(path))
    return refusal(405, 'the console only reads');
  return URL.parse(origin)?.host === host ? undefined : refusal(403, 'Origin must be the console');
}

function noAnswer(error: unknown, viewer: Viewer | undefined): Sheet {
  if (hasCode(error, 'RESOURCE_EXHAUSTED'))
    return {
      title: 'No answer',
      verdict: verdict('warn', 'This page is too much for the server', sentence(messageOf(error))),
      sections: [],
    };
  const reason =
    'Without the server, running workloads go on until their X509-SVIDs end. Each agent knows when that is.';
  const cause = hasCode(error, 'UNIMPLEMENTED')
    ? '-socketPath must name the server’s console_socket_path, not its admin socket.'
    : sentence(messageOf(error));
  return {
    title: 'No answer',
    verdict: verdict(
      'bad',
      viewer ? 'The server does not answer' : 'The server or Kubernetes does not answer',
      reason,
    ),
    sections: [
      {
        title: 'Cause',
        text: viewer ? cause : 'Your login could not be checked. The console’s log has the cause.',
      },
    ],
    commands: ['sigil-server healthcheck', 'sigil-agent status  # on a node'],
  };
}

const notFound: Sheet = {
  title: 'Not found',
  verdict: verdict(
    'quiet',
    'There is nothing here',
    'It is gone, it never existed, or it is outside what you may see.',
  ),
  sections: [],
};

const securityHeaders = {
  'content-security-policy':
    "default-src 'none'; style-src 'self'; img-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'",
  'x-content-type-options': 'nosniff',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'same-origin',
  'cache-control': 'no-store',
};
