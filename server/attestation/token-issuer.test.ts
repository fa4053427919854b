import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { test } from 'node:test';
import { SignJWT, type JWTPayload } from 'jose';
import { z } from 'zod';
import { createServerStep } from '../../common/attestation/step.ts';
import { FakeClock } from '../../testkit/fake-clock.ts';
import { serveWeb } from '../../testkit/network/web-service.ts';
import { createTokenVerifier } from './token-issuer.ts';

const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });

async function setUp() {
  const clock = new FakeClock();
  const kids = ['old', 'first'];
  const keysUrl = await serveWeb(() => ({
    keys: kids.map((kid) => ({ ...publicKey.export({ format: 'jwk' }), kid })),
  }));
  const issuer = { keysUrl, rules: { audience: 'sigil' }, claims: z.object({ sub: z.string() }) };
  const verifier = createTokenVerifier(issuer, clock, createServerStep('cloud'));
  const verify = async (changes: Record<string, unknown> = {}, header: object = {}) => {
    const claims: JWTPayload = {
      sub: 'vm',
      aud: 'sigil',
      exp: clock.now() / 1000 + 60,
      ...changes,
    };
    const jwt = new SignJWT(claims).setProtectedHeader({ alg: 'RS256', kid: 'first', ...header });
    return verifier(await jwt.sign(privateKey));
  };
  return { clock, kids, verify };
}

for (const [what, claims, header] of [
  ['for another audience', { aud: 'other' }, {}],
  ['that never expires', { exp: undefined }, {}],
  ['that has expired', { exp: 1 }, {}],
  ['of another algorithm', {}, { alg: 'PS256' }],
  ['of an unknown key', {}, { kid: 'unknown' }],
] as const) {
  test(`createTokenVerifier rejects a token ${what}`, async () => {
    const { clock, verify } = await setUp();
    assert.deepEqual(await verify(), { sub: 'vm' });
    await clock.advance(2_000);
    await assert.rejects(verify(claims, header), { code: 'PERMISSION_DENIED' });
  });
}

test('createTokenVerifier fetches the keys again when a token names a new one', async () => {
  const { clock, kids, verify } = await setUp();
  await verify();
  kids.push('second');
  await clock.advance(2_000);
  assert.deepEqual(await verify({}, { kid: 'second' }), { sub: 'vm' });
});
