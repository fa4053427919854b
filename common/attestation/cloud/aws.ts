// common/attestation/cloud holds the credentials handling and API clients that the AWS, Azure and
// Google Cloud plugins share. The configuration can override the endpoints, and requests have
// timeouts.

import { z } from 'zod';
import { endpointSchema } from '../../config/endpoint.ts';
import { SpiffeError } from '../../errors/spiffe-error.ts';
import { OutwardAgent } from '../../http/outward-agent.ts';

/** Configuration keys shared by all AWS plugins. The SDK resolves empty values by its own rules. */
export const awsAccess = z.strictObject({
  access_key_id: z.string().default(''),
  secret_access_key: z.string().default(''),
  endpoint: endpointSchema(),
});

/** The SDK's own default. */
const maxSockets = 50;

/**
 * Builds the options for an SDK client. As in SPIRE, an environment variable may supply one half of
 * the access key. Throws CONFIG_INVALID.
 */
export function awsClientOptions(
  access: z.output<typeof awsAccess>,
  env: Readonly<Record<string, string | undefined>> = {},
) {
  const { access_key_id: id, secret_access_key: secret, endpoint } = access;
  const options = {
    ...(endpoint !== '' && { endpoint }),
    maxAttempts: 3,
    requestHandler: {
      httpsAgent: new OutwardAgent({ maxSockets }),
      connectionTimeout: 10_000,
      requestTimeout: 20_000,
      throwOnRequestTimeout: true,
    },
  };
  if (id === '' && secret === '') return options;
  const accessKeyId = id || env['AWS_ACCESS_KEY_ID'];
  const secretAccessKey = secret || env['AWS_SECRET_ACCESS_KEY'];
  if (accessKeyId && secretAccessKey)
    return { ...options, credentials: { accessKeyId, secretAccessKey } };
  throw new SpiffeError(
    'CONFIG_INVALID',
    'access_key_id and secret_access_key must be set together',
  );
}

/**
 * Returns a `catch` handler that turns the SDK error called `name` into undefined and rethrows any
 * other.
 */
export function unlessNamed(name: string): (error: unknown) => undefined {
  return (error) => {
    if (!(error instanceof Error && error.name === name)) throw error;
  };
}
