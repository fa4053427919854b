// A strict OAuth token endpoint, and an API that reports what it received. Both are HTTPS servers for `localhost`.
import assert from 'node:assert/strict';
import { createPublicKey, hash, randomUUID, verify, type JsonWebKey } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createSecureServer, type SecureServerOptions } from 'node:http2';
import type { AddressInfo, Socket } from 'node:net';
import { buffer, text } from 'node:stream/consumers';
import type { Duplex } from 'node:stream';
import type { createWebPki } from './web-pki.ts';

export type Pki = ReturnType<typeof createWebPki>;
type Handler = Parameters<typeof createSecureServer>[1];

export interface Received {
  readonly version: string;
  readonly headers: Record<string, string>;
  readonly body: string;
}

export async function listen(
  { certPath, keyPath }: Pki,
  handler: Handler,
  more: SecureServerOptions = {},
) {
  const options = {
    cert: readFileSync(certPath),
    key: readFileSync(keyPath),
    allowHTTP1: true,
    ...more,
  };
  const server = createSecureServer(options, handler).on('secureConnection', (socket: Socket) =>
    socket.unref(),
  );
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return { server, port: (server.address() as AddressInfo).port };
}

export function claimsOf(jwt = ''): Record<string, unknown> {
  return JSON.parse(Buffer.from(jwt.split('.')[1] ?? '', 'base64url').toString()) as never;
}

/** Starts the API. `/redirect` leads to another host, `/stream` ends only after the next request, and `/bytes/N` has N bytes. */
export async function startApi(pki: Pki) {
  const api = { port: 0, requests: 0 };
  let endStream = () => {};
  const { server, port } = await listen(pki, (request, response) => {
    api.requests++;
    endStream();
    if (request.url === '/redirect')
      response.writeHead(302, { location: 'https://other.test/' }).end();
    else if (request.url.startsWith('/bytes/'))
      response.end(Buffer.alloc(Number(request.url.split('/')[2])));
    else if (request.url === '/stream') {
      response.write('first');
      endStream = () => ((endStream = () => {}), response.end('last'));
    } else
      void buffer(request).then((body) => {
        const { httpVersion: version, headers } = request;
        response.statusCode = request.url === '/401' ? 401 : 200;
        response.end(JSON.stringify({ version, headers, body: hash('md5', body) }));
      });
  });
  server.on('upgrade', ({ headers }: Received, socket: Duplex) => {
    const head = ['HTTP/1.1 101 Switching Protocols', 'connection: upgrade', 'upgrade: websocket'];
    socket.write([...head, `x-token: ${headers['authorization']}`, '', ''].join('\r\n'));
    socket.on('error', () => undefined).pipe(socket);
  });
  api.port = port;
  return api;
}

const urn = 'urn:ietf:params:oauth';
/** By grant type: the parameter that holds the JWT, and the others that are required. */
const grants: Record<string, [string, Record<string, string>]> = {
  // RFC 8693 §2.1.
  [`${urn}:grant-type:token-exchange`]: [
    'subject_token',
    { subject_token_type: `${urn}:token-type:jwt` },
  ],
  // RFC 7523 §2.1.
  [`${urn}:grant-type:jwt-bearer`]: ['assertion', {}],
  // RFC 7521 §4.2.
  client_credentials: [
    'client_assertion',
    { client_assertion_type: `${urn}:client-assertion-type:jwt-spiffe` },
  ],
};

/** Verifies a JWT as RFC 7523 §3 demands, and returns its header and claims. */
export async function verifyJwt(jwt: string, issuer: string, discovery: string, audience: string) {
  const [header = '', payload, signature = ''] = jwt.split('.');
  const { keys } = (await (await fetch(`${discovery}/keys`)).json()) as { keys: JsonWebKey[] };
  const jwk = keys.find((one) => one['kid'] === claimsOf(`.${header}`)['kid']);
  const key = {
    key: createPublicKey({ key: jwk ?? assert.fail('unknown key'), format: 'jwk' }),
    dsaEncoding: 'ieee-p1363',
  } as const;
  assert.ok(
    verify('sha256', Buffer.from(`${header}.${payload}`), key, Buffer.from(signature, 'base64url')),
  );
  const { iss, aud, exp } = claimsOf(jwt);
  assert.deepEqual(
    [iss, [aud].flat(), Number(exp) * 1000 > Date.now()],
    [issuer, [audience], true],
  );
  return { ...claimsOf(`.${header}`), ...claimsOf(jwt) };
}

/** Starts the endpoint, which finds the keys of `issuer` at `discovery`. Its tokens are `FIELD|SUBJECT|SCOPE|RANDOM`. */
export async function startTokenEndpoint(pki: Pki, issuer: string, discovery: string) {
  const endpoint = { url: '', isDown: false, lifetimeSeconds: 600, issued: [] as string[] };

  async function grant(form: URLSearchParams): Promise<string> {
    assert.equal(new Set(form.keys()).size, form.size, 'RFC 6749 §3.2 allows each parameter once');
    const { grant_type: type = '', scope, ...rest } = Object.fromEntries(form);
    const [field, required] = grants[type] ?? assert.fail('unknown grant');
    const jwt = form.get(field) ?? '';
    assert.deepEqual(rest, { ...required, [field]: jwt });
    const { sub } = await verifyJwt(jwt, issuer, discovery, endpoint.url);
    return [field, sub, scope, randomUUID()].join('|');
  }

  const { port } = await listen(pki, (request, response) => {
    const answer = (status: number, body: object) =>
      response
        .writeHead(status, { 'content-type': 'application/json', 'cache-control': 'no-store' })
        .end(JSON.stringify(body));
    void text(request).then(async (body) => {
      if (endpoint.isDown) return answer(503, {});
      try {
        const form = 'application/x-www-form-urlencoded';
        assert.deepEqual([request.method, request.headers['content-type']], ['POST', form]);
        const token = await grant(new URLSearchParams(body));
        endpoint.issued.push(token);
        return answer(200, {
          access_token: token,
          issued_token_type: `${urn}:token-type:access_token`,
          token_type: 'Bearer',
          expires_in: endpoint.lifetimeSeconds,
        });
      } catch {
        // Like some real endpoints, it quotes the request.
        return answer(400, { error: 'invalid_grant', error_description: body });
      }
    });
  });
  endpoint.url = `https://localhost:${port}/token`;
  return endpoint;
}
