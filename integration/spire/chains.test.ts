// Compares Sigil's verification of X509-SVIDs with that of go-spiffe, on chains that OpenSSL and Vault make.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { after, test } from 'node:test';
import { messageOf } from '../../common/errors/spiffe-error.ts';
import { certificatesFromPem } from '../../common/x509/pem.ts';
import { verifyX509Svid } from '../../common/x509/svid.ts';
import { runCliOrFail } from '../harness/programs.ts';
import { projectRoot, Workspace } from '../harness/workspace.ts';
import { goClient } from './go-clients.ts';
import { caFlag, issue, pemOf, type Recipe } from './openssl-pki.ts';
import { startVault } from './vault-server.ts';

const workspace = new Workspace();
after(() => workspace.dispose());

async function verdictsOn(chainPem: string, rootsPem: string) {
  const [chainPath, rootsPath] = [workspace.path('chain.pem'), workspace.path('roots.pem')];
  writeFileSync(chainPath, chainPem);
  writeFileSync(rootsPath, rootsPem);
  const go = (await runCliOrFail([goClient('svidverify'), chainPath, rootsPath])).trim();
  try {
    verifyX509Svid(certificatesFromPem(chainPem), () => certificatesFromPem(rootsPem), Date.now());
    return { go, sigil: 'valid' };
  } catch (error) {
    return { go, sigil: messageOf(error) };
  }
}

type Chain = Partial<Record<'root' | 'middle' | 'leaf', Recipe>>;

const uri = 'subjectAltName=URI:spiffe://demo.test/web';
const svid = (...more: string[]) => ({
  extensions: [uri, 'keyUsage=critical,digitalSignature', ...more],
});
const ca = (...more: string[]) => ({ extensions: [caFlag, ...more] });
const rsa = { key: 'rsa:2048' };
const pss = (hash: string) =>
  `-${hash} -sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:digest`;
const withoutIds = ['subjectKeyIdentifier=none', 'authorityKeyIdentifier=none'];

function verdictsOnChain({ root = {}, middle = ca(), leaf = svid() }: Chain) {
  const top = issue(workspace, root);
  const issuer = issue(workspace, middle, top);
  return verdictsOn(pemOf(issue(workspace, leaf, issuer), issuer), pemOf(top));
}

const accepted: Record<string, Chain> = {
  'the defaults of openssl req, which have no key usage': {},
  'the key usages that cert-manager gives a CA': {
    root: { ...rsa, ...ca('keyUsage=critical,digitalSignature,keyEncipherment,keyCertSign') },
  },
  'a root of version 1': { root: { ...rsa, isVersion1: true } },
  'a root that signed itself with SHA-1': { root: { ...rsa, flags: '-sha1' } },
  'a root that signed itself with MD5': { root: { ...rsa, flags: '-md5' } },
  'a root whose CA flag is not critical': { root: { extensions: ['basicConstraints=CA:true'] } },
  'a root with the serial number 0': { root: { flags: '-set_serial 0' } },
  'a root with a serial number of 32 bytes': {
    root: { flags: `-set_serial 0x${'7f'.repeat(32)}` },
  },
  'a root with RSA of 3072 bits': { root: { key: 'rsa:3072' } },
  'a root with P-521': { root: { key: 'ec -pkeyopt ec_paramgen_curve:P-521' } },
  'a root with Ed25519': { root: { key: 'ed25519' } },
  'a root with the largest path length': { root: { extensions: [`${caFlag},pathlen:2147483647`] } },
  'signatures with RSA-PSS, as Active Directory makes them': {
    root: { ...rsa, flags: pss('sha256') },
    middle: { ...ca(), flags: pss('sha384') },
  },
  "Microsoft's and Netscape's extensions": {
    root: ca(
      '1.3.6.1.4.1.311.21.1=ASN1:INTEGER:0',
      '1.3.6.1.4.1.311.20.2=ASN1:BMPSTRING:CA',
      'nsCertType=sslCA',
    ),
  },
  'CAs without key identifiers': {
    root: ca(...withoutIds),
    middle: ca(...withoutIds),
    leaf: svid(...withoutIds),
  },
  'a critical CRL distribution point': {
    middle: ca('crlDistributionPoints=critical,URI:http://crl.test/a'),
  },
  'a critical policy': { middle: ca('certificatePolicies=critical,1.2.3.4') },
  'a CA for servers only': { middle: ca('extendedKeyUsage=serverAuth') },
  'a name constraint that permits the trust domain': {
    root: ca('nameConstraints=critical,permitted;URI:demo.test'),
  },
  'a leaf with a path length': { leaf: svid('basicConstraints=CA:false,pathlen:0') },
};
for (const [what, chain] of Object.entries(accepted)) {
  test(`Sigil and go-spiffe accept ${what}`, async () => {
    assert.deepEqual(await verdictsOnChain(chain), { go: 'valid', sigil: 'valid' });
  });
}

const refused: Record<string, Chain> = {
  'a root without the CA flag': { root: { extensions: ['keyUsage=keyCertSign'] } },
  'a root that may sign only data': { root: ca('keyUsage=digitalSignature') },
  'an intermediate of version 1': { middle: { isVersion1: true } },
  'an intermediate signed with SHA-1': { root: rsa, middle: { ...ca(), flags: '-sha1' } },
  'an intermediate signed with RSA-PSS and SHA-1': {
    root: rsa,
    middle: { ...ca(), flags: pss('sha1') },
  },
  'a leaf signed with SHA-1': { leaf: { ...svid(), flags: '-sha1' } },
  'a path that is too long': { root: { extensions: [`${caFlag},pathlen:0`] } },
  'a negative serial number': { root: { flags: '-set_serial -5' } },
  'an unknown critical extension': { root: ca('1.2.3.4=critical,ASN1:NULL') },
  'a name constraint for another domain': { root: ca('nameConstraints=permitted;URI:other.test') },
  'a leaf that is a CA': { leaf: svid(caFlag) },
  'a leaf that may sign certificates': {
    leaf: { extensions: [uri, 'keyUsage=digitalSignature,keyCertSign'] },
  },
};
for (const [what, chain] of Object.entries(refused)) {
  test(`Sigil and go-spiffe refuse ${what}`, async () => {
    const verdicts = await verdictsOnChain(chain);
    assert.ok(!Object.values(verdicts).includes('valid'), JSON.stringify(verdicts));
  });
}

const subtree = (flag: string, name: string) =>
  ca(`nameConstraints=${flag}permitted;dirName:name`, '[name]', `CN=${name}`);

/** Each name starts a row of the manual's table. */
const differences: readonly (readonly [string, 'go' | 'sigil', Chain])[] = [
  ['A CA has an RSA key of fewer than 2,048 bits', 'go', { root: { key: 'rsa:1024' } }],
  [
    'A URI constraint names a parent domain',
    'go',
    { root: ca('nameConstraints=permitted;URI:test') },
  ],
  [
    'A directory name constraint that is not critical is violated',
    'go',
    { root: subtree('', 'other') },
  ],
  ['A leaf lacks the key usage `digitalSignature`', 'go', { leaf: { extensions: [uri] } }],
  [
    'A CA requires a certificate policy',
    'sigil',
    { middle: ca('policyConstraints=requireExplicitPolicy:0') },
  ],
  [
    'A critical constraint names a directory name',
    'sigil',
    { root: ca('nameConstraints=critical,excluded;dirName:name', '[name]', 'CN=other') },
  ],
];
const page = readFileSync(`${projectRoot}/docs/compatibility.md`, 'utf8');
for (const [what, accepting, chain] of differences) {
  test(`only ${accepting} accepts the chain, as the manual says: ${what}`, async () => {
    const verdicts = await verdictsOnChain(chain);
    const valid = Object.entries(verdicts).flatMap(([who, verdict]) =>
      verdict === 'valid' ? who : [],
    );
    assert.deepEqual(valid, [accepting], JSON.stringify(verdicts));
    assert.ok(page.includes(`| ${what}`));
  });
}

test('Sigil and go-spiffe accept the chains of Vault, for each kind of root', async () => {
  const { call } = await startVault(workspace);
  const roots = [{}, { key_type: 'ec', key_bits: 384 }, { key_type: 'ed25519' }, { use_pss: true }];
  for (const [at, root] of roots.entries()) {
    const post = async (path: string, body: object) =>
      (await call('POST', `pki${at}/${path}`, body))['data'] as { certificate: string };
    await call('POST', `sys/mounts/pki${at}`, { type: 'pki' });
    const top = await post('root/generate/internal', { common_name: 'root', ttl: '24h', ...root });
    const role = {
      allowed_uri_sans: 'spiffe://*',
      require_cn: false,
      key_type: 'ec',
      use_pss: 'use_pss' in root,
    };
    await post('roles/svid', role);
    const leaf = await post('issue/svid', { uri_sans: 'spiffe://demo.test/web', ttl: '1h' });
    assert.deepEqual(await verdictsOn(leaf.certificate, top.certificate), {
      go: 'valid',
      sigil: 'valid',
    });
  }
});
