// Mocks of the token endpoints and APIs of three vendors. Each accepts only what the vendor's documentation and SDK describe.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http2';
import { text } from 'node:stream/consumers';
import { listen, verifyJwt, type Pki } from './outside-api.ts';

interface Vendor {
  readonly host: string;
  readonly tokenUrl: string;
  readonly tokenHeaders: IncomingHttpHeaders;
  readonly parameters: Readonly<Record<string, string>>;
  /** The parameter that holds the JWT-SVID. */
  readonly field: string;
  readonly audience: string;
  readonly algorithms: readonly string[];
  readonly apiHeaders?: IncomingHttpHeaders;
}

const urn = 'urn:ietf:params:oauth';

/** The values in capitals are the placeholders of docs/outside-apis.md. */
export const vendors: Readonly<Record<string, Vendor>> = {
  openai: {
    host: 'api.openai.com',
    tokenUrl: 'https://auth.openai.com/oauth/token',
    tokenHeaders: { 'content-type': 'application/json' },
    parameters: {
      grant_type: `${urn}:grant-type:token-exchange`,
      subject_token_type: `${urn}:token-type:jwt`,
      identity_provider_id: 'PROVIDER',
      service_account_id: 'ACCOUNT',
    },
    field: 'subject_token',
    audience: 'https://api.openai.com/v1',
    algorithms: ['ES256', 'RS256'],
  },
  anthropic: {
    host: 'api.anthropic.com',
    tokenUrl: 'https://api.anthropic.com/v1/oauth/token',
    tokenHeaders: {
      'content-type': 'application/json',
      'anthropic-beta': 'oauth-2025-04-20,oidc-federation-2026-04-01',
    },
    parameters: {
      grant_type: `${urn}:grant-type:jwt-bearer`,
      federation_rule_id: 'RULE',
      organization_id: 'ORGANIZATION',
      service_account_id: 'ACCOUNT',
    },
    field: 'assertion',
    audience: 'https://api.anthropic.com',
    algorithms: ['ES256', 'RS256'],
    apiHeaders: { 'anthropic-beta': 'oauth-2025-04-20' },
  },
  graph: {
    host: 'graph.microsoft.com',
    tokenUrl: 'https://login.microsoftonline.com/TENANT/oauth2/v2.0/token',
    tokenHeaders: { 'content-type': 'application/x-www-form-urlencoded' },
    parameters: {
      grant_type: 'client_credentials',
      client_id: 'APPLICATION',
      client_assertion_type: `${urn}:client-assertion-type:jwt-bearer`,
      scope: 'https://graph.microsoft.com/.default',
    },
    field: 'client_assertion',
    audience: 'api://AzureADTokenExchange',
    algorithms: ['RS256'],
  },
};

/** Serves the vendor's token endpoint and API on one port. The API's `/moved` redirects. Clear `tokens` to revoke them. */
export async function startVendor(vendor: Vendor, pki: Pki, issuer: string, discovery: string) {
  const tokens = new Set<unknown>();
  async function grant(headers: IncomingHttpHeaders, body: string) {
    assert.partialDeepStrictEqual({ ...headers }, vendor.tokenHeaders);
    const isJson = headers['content-type'] === 'application/json';
    const { [vendor.field]: jwt = '', ...rest } = isJson
      ? (JSON.parse(body) as Record<string, string>)
      : Object.fromEntries(new URLSearchParams(body));
    assert.deepEqual(rest, vendor.parameters);
    const { alg, iat } = await verifyJwt(jwt, issuer, discovery, vendor.audience);
    assert.equal(typeof iat, 'number');
    assert.ok(vendor.algorithms.includes(String(alg)), `${String(alg)} is not supported`);
    const token = randomUUID();
    tokens.add(`Bearer ${token}`);
    return { access_token: token, token_type: 'Bearer', expires_in: 3_600 };
  }
  const { port } = await listen(pki, (request, response) => {
    const { headers, method, url } = request;
    const answer = async () => {
      if (method === 'POST' && url === new URL(vendor.tokenUrl).pathname)
        return grant(headers, await text(request));
      assert.ok(tokens.has(headers.authorization) && !('x-api-key' in headers));
      assert.partialDeepStrictEqual({ ...headers }, vendor.apiHeaders ?? {});
      if (url === '/moved')
        response.writeHead(301, { location: `https://${request.authority}/here` });
      return { url };
    };
    answer().then(
      (body) => response.end(JSON.stringify(body)),
      (error: unknown) =>
        response.writeHead(401).end(JSON.stringify({ error: { message: String(error) } })),
    );
  });
  return { port, tokens };
}
