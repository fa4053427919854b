import assert from 'node:assert/strict';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { startCompanyProxy } from '../../../../testkit/network/company-proxy.ts';
import { startCompanyServer } from '../../../../testkit/network/company-server.ts';
import { oidcLogin } from './oidc.ts';

test("oidcLogin reaches its provider through HTTPS_PROXY with a company's CA, and names a missing CA", async (t) => {
  const provider = await startCompanyServer(t, (request, response) => {
    const issuer: string = provider.outerUrl;
    void text(request).then((body) => {
      const code = new URLSearchParams(body).get('code');
      const answer = code
        ? { error: `used_${code}` }
        : { issuer, authorization_endpoint: `${issuer}/auth`, token_endpoint: `${issuer}/token` };
      response
        .writeHead(code ? 400 : 200, { 'content-type': 'application/json' })
        .end(JSON.stringify(answer));
    });
  });
  await startCompanyProxy(t);
  const login = oidcLogin({
    url: new URL('https://console.test'),
    issuer: new URL(provider.outerUrl),
    clientId: 'sigil',
    clientSecret: undefined,
    scope: 'openid',
    allow: [],
  });
  await assert.rejects(login.begin!(), /its certificate is not trusted/);
  provider.trust();
  const { url, memo } = await login.begin!();
  const query = new URLSearchParams({
    code: 'abc',
    state: new URL(url).searchParams.get('state')!,
  });
  await assert.rejects(async () => login.finish({ query, memo } as never), /\(used_abc\)/);
});
