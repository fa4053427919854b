// This folder holds the agent side of the `join_token` node attestor. The token is the whole
// payload, and there is no challenge. A missing token fails the attestation, not the startup,
// because an agent with a stored SVID needs none.
import { z } from 'zod';
import { definePlugin } from '../../../../common/catalog/plugin.ts';
import { SpiffeError } from '../../../../common/errors/spiffe-error.ts';
import { Secret } from '../../../../common/secret/secret.ts';
import { currentJoinToken, type JoinTokenSource } from '../../../attestor/join-token-source.ts';

const noToken =
  'join token was not provided (join_token, join_token_file), and data_dir holds no X509-SVID to resume with';

/** Attests the node with a single-use token that the server generated. */
export const joinToken = definePlugin({
  type: 'NodeAttestor',
  name: 'join_token',
  config: z.looseObject({}),
  create: (_config, host: JoinTokenSource) => ({
    type: 'join_token',
    async begin() {
      const token = currentJoinToken(host)?.reveal() ?? '';
      if (token === '') {
        throw new SpiffeError('FAILED_PRECONDITION', noToken);
      }
      return Promise.resolve({
        payload: new Secret<Uint8Array>(Buffer.from(token)),
        answer: (): Promise<Uint8Array> =>
          Promise.reject(
            new SpiffeError('INTERNAL', 'server sent a challenge, which join_token cannot answer'),
          ),
      });
    },
  }),
});
