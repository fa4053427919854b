import assert from 'node:assert/strict';
import { generateKeyPairSync, X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import { FakeClock } from '../../testkit/fake-clock.ts';
import { openssl, opensslVerify } from '../../testkit/pki/openssl.ts';
import {
  createTestCa,
  type Fault,
  type TestCa,
  type TestCaOptions,
} from '../../testkit/pki/test-ca.ts';
import type { ErrorCode } from '../errors/codes.ts';
import { hasCode } from '../errors/spiffe-error.ts';
import { parseSpiffeId } from '../spiffe/spiffe-id.ts';
import { createCsr } from './csr.ts';
import { signCertificate } from './certificate-builder.ts';
import {
  basicConstraints,
  keyUsage,
  keyUsages,
  subjectAltNames,
  type Extension,
} from './extensions.ts';
import { encodeName } from './name.ts';
import { certificatesFromPem } from './pem.ts';
import { signAsync, type Signer } from './signature.ts';
import { generateKeyPair, keyPairFromPkcs8, spkiOf } from './keys.ts';
import { checkX509Svid, verifyX509Svid } from './svid.ts';

const clock = new FakeClock();
const trustDomain = 'example.org';
const id = parseSpiffeId('spiffe://example.org/web');
const ca = await createTestCa({ trustDomain, clock });

const verify = (chainDer: readonly Uint8Array[], roots: readonly Uint8Array[] = [ca.rootDer]) =>
  verifyX509Svid(chainDer, (name) => (name === trustDomain ? roots : undefined), clock.now());

const isError = (code: ErrorCode, text: RegExp) => (error: unknown) =>
  hasCode(error, code) && text.test(error.message);

test('verifyX509Svid returns the ID and authority of a valid X509-SVID', async () => {
  const { chainDer } = await ca.issue(id);
  const verified = verify(chainDer);
  assert.equal(verified.spiffeId, id);
  assert.deepEqual(verified.authority.der, ca.rootDer);
  assert.match(opensslVerify(chainDer, ca.rootDer, clock.now()), /OK/);
});

for (const keyType of ['ec-p384', 'rsa-2048'] as const) {
  test(`verifyX509Svid and OpenSSL accept a CA and leaf with ${keyType} keys`, async () => {
    const other = await createTestCa({ trustDomain, clock, keyType });
    const { chainDer } = await other.issue(id, { keyType });
    assert.equal(verify(chainDer, [other.rootDer]).spiffeId, id);
    assert.match(opensslVerify(chainDer, other.rootDer, clock.now()), /OK/);
  });
}

test('verifyX509Svid accepts intermediates in any order, with an unrelated one among them', async () => {
  const middle = await subordinate(ca, 'MIDDLE');
  const { chainDer } = await (await subordinate(middle, 'LOWER')).issue(id);
  const [leaf, lower, upper] = chainDer;
  const unrelated = (await createTestCa({ trustDomain, clock })).rootDer;
  assert.equal(chainDer.length, 3);
  assert.equal(verify([leaf!, upper!, unrelated, lower!]).spiffeId, id);
  assert.match(opensslVerify(chainDer, ca.rootDer, clock.now()), /OK/);
});

test('verifyX509Svid finds the right root among several with the same subject', async () => {
  const others = await Promise.all([1, 2, 3].map(() => createTestCa({ trustDomain, clock })));
  const { chainDer } = await ca.issue(id);
  const roots = [...others.map((other) => other.rootDer), ca.rootDer];
  assert.deepEqual(verify(chainDer, roots).authority.der, ca.rootDer);
});

const defects: readonly [Fault, ErrorCode, RegExp][] = [
  [
    'expired',
    'CERTIFICATE_EXPIRED',
    /^x509: certificate has expired or is not yet valid: .* is after /,
  ],
  ['not_yet_valid', 'CERTIFICATE_EXPIRED', /not yet valid: .* is before /],
  ['foreign_ca', 'UNKNOWN_AUTHORITY', /^x509: certificate signed by unknown authority$/],
  ['bad_signature', 'UNKNOWN_AUTHORITY', /^x509: certificate signed by unknown authority$/],
  ['ca_leaf', 'CERTIFICATE_INVALID', /must not have CA flag/],
  ['two_uris', 'CERTIFICATE_INVALID', /more than one URI SAN/],
  ['no_uri', 'CERTIFICATE_INVALID', /contains no URI SAN/],
  ['cert_sign', 'CERTIFICATE_INVALID', /must not have 'keyCertSign'/],
  ['crl_sign', 'CERTIFICATE_INVALID', /must not have 'cRLSign'/],
  ['no_digital_signature', 'CERTIFICATE_INVALID', /must have 'digitalSignature'/],
  ['unknown_critical_extension', 'CERTIFICATE_INVALID', /unhandled critical extension 1\.3\.6\.1/],
];
for (const [fault, code, text] of defects) {
  test(`verifyX509Svid rejects an X509-SVID with the defect ${fault} as ${code}`, async () => {
    const { chainDer } = await ca.issue(id, { fault });
    assert.throws(() => verify(chainDer), isError(code, text));
  });
}

for (const uri of [
  'spiffe://example.org',
  'https://example.org/web',
  'spiffe://example.org/../x',
]) {
  test(`verifyX509Svid rejects a leaf for ${uri}`, async () => {
    const valid = await ca.issue(id);
    const der = Buffer.from(valid.chainDer[0]!);
    const padded = uri.padEnd(id.length, '/').slice(0, id.length);
    der.write(padded, der.indexOf('spiffe://'));
    assert.throws(() => verify([der]), isError('CERTIFICATE_INVALID', /SPIFFE ID/));
  });
}

test('verifyX509Svid rejects a leaf whose ID has no path', async () => {
  const chainDer = await ca.sign(await emptyCsr(), 'spiffe://example.org');
  assert.throws(() => verify(chainDer), isError('CERTIFICATE_INVALID', /has no path/));
});

test('verifyX509Svid accepts the last second of the validity period but not the next', async () => {
  const { chainDer, notAfterMs } = await ca.issue(id);
  const at = (nowMs: number) => verifyX509Svid(chainDer, () => [ca.rootDer], nowMs);
  assert.equal(at(notAfterMs + 999).spiffeId, id);
  assert.throws(() => at(notAfterMs + 1_000), isError('CERTIFICATE_EXPIRED', /expired/));
});

test('verifyX509Svid names a trust domain that has no bundle', async () => {
  const other = await createTestCa({ trustDomain: 'other.test', clock });
  const { chainDer } = await other.issue('spiffe://other.test/web');
  assert.throws(
    () => verify(chainDer),
    isError('UNKNOWN_AUTHORITY', /no X\.509 bundle found for trust domain: "other\.test"/),
  );
});

test('verifyX509Svid does not accept a CA of one trust domain for another', async () => {
  const other = await createTestCa({ trustDomain: 'other.test', clock });
  const { chainDer } = await ca.issue('spiffe://other.test/web');
  const bundles = new Map([
    [trustDomain, [ca.rootDer]],
    ['other.test', [other.rootDer]],
  ]);
  assert.throws(
    () => verifyX509Svid(chainDer, (name) => bundles.get(name), clock.now()),
    isError('UNKNOWN_AUTHORITY', /unknown authority/),
  );
});

const criticalUnknown: Extension = {
  oid: '1.3.6.1.4.1.99999.2',
  critical: true,
  value: Uint8Array.of(5, 0),
};
const nameConstraints: Extension = {
  oid: '2.5.29.30',
  critical: true,
  value: Buffer.from('3000', 'hex'),
};
const badIssuers: readonly [string, Partial<TestCaOptions>, ErrorCode, RegExp][] = [
  [
    'cannot sign certificates',
    { keyUsage: keyUsages.cRLSign },
    'CERTIFICATE_INVALID',
    /must have 'keyCertSign'/,
  ],
  ['has expired', { ttlMs: -5_000 }, 'CERTIFICATE_EXPIRED', /expired/],
  [
    'has an unknown critical extension',
    { extraExtensions: [criticalUnknown] },
    'CERTIFICATE_INVALID',
    /unhandled critical/,
  ],
  [
    'has empty name constraints',
    { extraExtensions: [nameConstraints] },
    'CERTIFICATE_INVALID',
    /name constraints/,
  ],
];
for (const [name, options, code, text] of badIssuers) {
  test(`verifyX509Svid rejects a root that ${name}`, async () => {
    const root = await createTestCa({ trustDomain, clock, ...options });
    const { chainDer } = await root.issue(id);
    assert.throws(() => verify(chainDer, [root.rootDer]), isError(code, text));
  });

  test(`verifyX509Svid rejects an intermediate that ${name}`, async () => {
    const middle = await subordinate(ca, 'MIDDLE', options);
    const { chainDer } = await middle.issue(id);
    assert.throws(() => verify(chainDer), isError(code, text));
  });
}

test('verifyX509Svid accepts a root and an intermediate without a key usage extension', async () => {
  const root = await createTestCa({ trustDomain, clock, keyUsage: 'absent' });
  const middle = await subordinate(root, 'MIDDLE', { keyUsage: 'absent' });
  assert.equal(verify((await middle.issue(id)).chainDer, [root.rootDer]).spiffeId, id);
});

test('verifyX509Svid rejects a chain signed by a leaf', async () => {
  const holder = await ca.issue(id);
  const keyPair = keyPairFromPkcs8(holder.privateKeyDer.reveal());
  const impostor = await createTestCa({ trustDomain, clock });
  const forger: TestCa = { ...impostor, keyPair, certificateDer: holder.chainDer[0]! };
  const forged = await subordinate(forger, 'FORGED');
  const { chainDer } = await forged.issue(id);
  assert.throws(
    () => verify([...chainDer, holder.chainDer[0]!]),
    isError('CERTIFICATE_INVALID', /must have CA flag set to true/),
  );
});

test('verifyX509Svid allows leaves but no further CA under a path length of 0', async () => {
  const root = await createTestCa({ trustDomain, clock, pathLength: 0 });
  const direct = await root.issue(id);
  assert.equal(verify(direct.chainDer, [root.rootDer]).spiffeId, id);
  const below = await (await subordinate(root, 'BELOW')).issue(id);
  assert.throws(
    () => verify(below.chainDer, [root.rootDer]),
    isError('CERTIFICATE_INVALID', /allows 0 intermediates below it/),
  );
});

test('verifyX509Svid does not count a self-issued CA towards the path length', async () => {
  const subject = [{ type: 'O', value: 'SPIFFE' }];
  const old = await createTestCa({ trustDomain, clock, subject, pathLength: 0 });
  const renewed = await createTestCa({ trustDomain, clock, subject, upstream: old });
  const { chainDer } = await renewed.issue(id);
  assert.equal(verify(chainDer, [old.rootDer]).spiffeId, id);
});

test('verifyX509Svid rejects a chain that includes its own untrusted root, without looping', async () => {
  const foreign = await createTestCa({ trustDomain, clock });
  const { chainDer } = await foreign.issue(id);
  assert.throws(
    () => verify([...chainDer, foreign.rootDer]),
    isError('UNKNOWN_AUTHORITY', /unknown authority/),
  );
});

test('verifyX509Svid uses the key identifier to find the root among many with one name', async () => {
  const other = await createTestCa({ trustDomain, clock });
  const roots = Array.from({ length: 100 }, () => Buffer.from(other.rootDer));
  const { chainDer } = await ca.issue(id);
  assert.deepEqual(verify(chainDer, [...roots, ca.rootDer]).authority.der, ca.rootDer);
});

test('verifyX509Svid rejects an empty chain and one of 17 certificates', async () => {
  const { chainDer } = await ca.issue(id);
  assert.throws(() => verify([]), isError('CERTIFICATE_INVALID', /chain is empty/));
  const long = Array.from({ length: 17 }, () => chainDer[0]!);
  assert.throws(() => verify(long), isError('CERTIFICATE_INVALID', /at most 16 are allowed/));
});

test('verifyX509Svid limits the signature checks against 200 roots with one name', async () => {
  const foreign = await createTestCa({ trustDomain, clock });
  const { chainDer } = await foreign.issue(id);
  const roots = Array.from({ length: 200 }, () => Buffer.from(ca.rootDer));
  assert.throws(
    () => verify(chainDer, roots),
    isError('CERTIFICATE_INVALID', /more than 64 signature checks/),
  );
});

test('checkX509Svid accepts an X509-SVID whose key, ID and chain match', async () => {
  const svid = await ca.issue(id);
  const keyPair = keyPairFromPkcs8(svid.privateKeyDer.reveal());
  const parts = { id, chainDer: svid.chainDer, keyPair, authorities: [ca.rootDer] };
  const checked = checkX509Svid({ ...parts, nowMs: clock.now() });
  assert.deepEqual(
    Buffer.from(checked.privateKeyDer.reveal()),
    Buffer.from(svid.privateKeyDer.reveal()),
  );
  assert.equal(checked.serialNumber, svid.serialNumber);
  assert.equal(checked.notAfterMs, svid.notAfterMs);
});

test('checkX509Svid rejects an X509-SVID for another key or ID', async () => {
  const svid = await ca.issue(id);
  const keyPair = keyPairFromPkcs8(svid.privateKeyDer.reveal());
  const parts = {
    id,
    chainDer: svid.chainDer,
    keyPair,
    authorities: [ca.rootDer],
    nowMs: clock.now(),
  };
  const otherKey = await generateKeyPair('ec-p256');
  const otherId = parseSpiffeId('spiffe://example.org/db');
  assert.throws(
    () => checkX509Svid({ ...parts, keyPair: otherKey }),
    isError('CERTIFICATE_INVALID', /private key does not match/),
  );
  assert.throws(
    () => checkX509Svid({ ...parts, id: otherId }),
    isError('SPIFFE_ID_MISMATCH', /names "spiffe:\/\/example\.org\/web", expected /),
  );
});

test('checkX509Svid rejects an X509-SVID of another trust domain', async () => {
  const svid = await ca.issue('spiffe://other.test/web');
  const keyPair = keyPairFromPkcs8(svid.privateKeyDer.reveal());
  const { chainDer } = svid;
  assert.throws(
    () => checkX509Svid({ id, chainDer, keyPair, authorities: [ca.rootDer], nowMs: clock.now() }),
    isError('UNKNOWN_AUTHORITY', /no X\.509 bundle found for trust domain: "other\.test"/),
  );
});

test('verifyX509Svid rejects a certificate signed with SHA-1', () => {
  const request =
    'req -x509 -sha1 -newkey rsa:2048 -nodes -keyout /dev/null -subj /O=x -days 36500';
  const extensions = [
    'basicConstraints=critical,CA:FALSE',
    'keyUsage=critical,digitalSignature',
    `subjectAltName=URI:${id}`,
  ].flatMap((extension) => ['-addext', extension]);
  const [der] = certificatesFromPem(openssl([...request.split(' '), ...extensions]));
  assert.throws(() => verify([der!]), isError('CERTIFICATE_INVALID', /is not accepted/));
});

test('verifyX509Svid does not trust a root with a 1024-bit RSA key', async () => {
  const weak = generateKeyPairSync('rsa', { modulusLength: 1024 });
  const signer: Signer = {
    type: 'rsa-2048',
    sign: (data, hash) => signAsync(data, weak.privateKey, hash),
  };
  const template = {
    serialNumber: Uint8Array.of(1),
    issuerDer: encodeName([{ type: 'O', value: 'weak' }]),
    notBeforeMs: clock.now(),
    notAfterMs: clock.now() + 60_000,
  };
  const rootDer = await signCertificate(
    {
      ...template,
      subjectDer: template.issuerDer,
      publicKeyDer: spkiOf(weak.publicKey),
      extensions: [basicConstraints(true), keyUsage(keyUsages.keyCertSign)],
    },
    signer,
  );
  const leafDer = await signCertificate(
    {
      ...template,
      subjectDer: encodeName([{ type: 'O', value: 'leaf' }]),
      publicKeyDer: ca.keyPair.publicKeyDer,
      extensions: [keyUsage(keyUsages.digitalSignature), subjectAltNames([], [id])],
    },
    signer,
  );
  assert.ok(new X509Certificate(leafDer).verify(weak.publicKey));
  assert.throws(
    () => verify([leafDer], [rootDer]),
    isError('UNKNOWN_AUTHORITY', /unknown authority/),
  );
});

function subordinate(
  upstream: TestCa,
  unit: string,
  options: Partial<TestCaOptions> = {},
): Promise<TestCa> {
  const subject = [
    { type: 'O', value: 'SPIFFE' },
    { type: 'OU', value: unit },
  ];
  return createTestCa({ trustDomain, clock, upstream, subject, ...options });
}

async function emptyCsr(): Promise<Uint8Array> {
  return createCsr(await generateKeyPair('ec-p256'));
}
