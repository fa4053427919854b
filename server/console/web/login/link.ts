import { hash, timingSafeEqual } from 'node:crypto';
import { SpiffeError } from '../../../../common/errors/spiffe-error.ts';
import { html } from '../html.ts';
import { hourMs, seesAll, type Login } from './login.ts';

/** Only whoever started the console has its link, so other users of the machine do not borrow their right to the socket. */
export function linkLogin(key: string): Login {
  const digest = (text: string) => hash('sha256', text, 'buffer');
  return {
    invite: () => html`<p>Open the link that the console printed when it started.</p>`,
    finish: ({ query }) =>
      timingSafeEqual(digest(query.get('key') ?? ''), digest(key))
        ? Promise.resolve({ viewer: seesAll('the holder of the link'), lifeMs: 24 * hourMs })
        : Promise.reject(
            new SpiffeError('UNAUTHENTICATED', 'this link is incomplete, or from an earlier start'),
          ),
  };
}
