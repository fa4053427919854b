import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FakeClock } from '../../testkit/fake-clock.ts';
import { createTestCa, type TestCa, type TestCaOptions } from '../../testkit/pki/test-ca.ts';
import { parseCertificate } from './certificate.ts';
import { keyUsages } from './extensions.ts';
import { verifiedPaths, verifyPath } from './path.ts';

const clock = new FakeClock();
const caOf = (name: string, options: Partial<TestCaOptions> = {}) =>
  createTestCa({
    trustDomain: 'example.org',
    clock,
    subject: [{ type: 'O', value: name }],
    ...options,
  });
const root = await caOf('root');
const rootsOf = (ca: TestCa) => [parseCertificate(ca.rootDer)];

async function chainOf(ca: TestCa, options: Parameters<TestCa['issue']>[1] = {}) {
  const { chainDer } = await ca.issue('spiffe://example.org/web', options);
  const [leaf, ...intermediates] = chainDer.map((der) => parseCertificate(der));
  return [leaf!, intermediates] as const;
}

test('verifyPath accepts the first millisecond of the validity period but not the one before', async () => {
  const chain = await chainOf(root, { notBeforeMs: clock.now() });
  verifyPath(...chain, rootsOf(root), clock.now());
  assert.throws(() => verifyPath(...chain, rootsOf(root), clock.now() - 1), {
    code: 'CERTIFICATE_EXPIRED',
  });
});

test('verifyPath rejects a certificate that names another issuer than the root whose key signed it', async () => {
  const { certificateDer } = await caOf('other');
  const middle = await caOf('middle', { upstream: { ...root, certificateDer } });
  const [leaf, intermediates] = await chainOf(middle);
  assert.throws(() => verifyPath(leaf, intermediates, rootsOf(root), clock.now()), {
    code: 'UNKNOWN_AUTHORITY',
  });
});

test('verifiedPaths rejects an expired leaf', async () => {
  const chain = await chainOf(root, { fault: 'expired' });
  assert.throws(() => verifiedPaths(...chain, rootsOf(root), clock.now()), {
    code: 'CERTIFICATE_EXPIRED',
  });
});

test('verifiedPaths rejects a CA whose key usage lacks keyCertSign', async () => {
  const chain = await chainOf(await caOf('crl', { upstream: root, keyUsage: keyUsages.cRLSign }));
  assert.throws(() => verifiedPaths(...chain, rootsOf(root), clock.now()), /keyCertSign/);
});

test('verifiedPaths rejects every leaf when there are no roots', async () => {
  const chain = await chainOf(root);
  assert.throws(() => verifiedPaths(...chain, [], clock.now()), { code: 'UNKNOWN_AUTHORITY' });
});

/** Permits only URIs with the host a.test, whereas a test CA has the URI of its trust domain. */
const onlyATest = {
  extraExtensions: [
    {
      oid: '2.5.29.30',
      critical: true,
      value: Buffer.concat([Buffer.from('300ca00a30088606', 'hex'), Buffer.from('a.test')]),
    },
  ],
};

async function verifyLeafOf(ca: TestCa, spiffeId: string) {
  const [leaf, ...intermediates] = (await ca.issue(spiffeId)).chainDer.map((der) =>
    parseCertificate(der),
  );
  return verifyPath(leaf!, intermediates, rootsOf(ca), clock.now());
}

test('verifyPath applies name constraints to intermediates, but not to a self-issued one or to the CA itself', async () => {
  const upstream = await caOf('constrained', onlyATest);
  await verifyLeafOf(await caOf('constrained', { upstream }), 'spiffe://a.test/web');
  await assert.rejects(verifyLeafOf(await caOf('middle', { upstream }), 'spiffe://a.test/web'), {
    message: /^name constraints of/,
  });
});

test('verifyPath applies name constraints to a leaf that has the subject of its CA', async () => {
  const [{ subjectDer }] = await chainOf(root);
  const subject = [
    { type: 'C', value: 'US' },
    { type: 'O', value: 'SPIRE' },
  ];
  const ca = await caOf('', { ...onlyATest, subject });
  assert.deepEqual(rootsOf(ca)[0]?.subjectDer, subjectDer);
  await assert.rejects(verifyLeafOf(ca, 'spiffe://b.test/web'), {
    message: /^name constraints of/,
  });
});
