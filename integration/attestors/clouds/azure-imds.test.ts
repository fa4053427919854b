// SPIRE's Azure endpoints are not configurable, so these tests do not run against SPIRE.
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { azureImds as agentSide } from '../../../agent/plugins/NodeAttestor/azure_imds/azure-imds.ts';
import { azureImds } from '../../../server/plugins/NodeAttestor/azure_imds/azure-imds.ts';
import { temporaryFolder } from '../../../testkit/temporary-folder.ts';
import { Reply, serveWeb } from '../../../testkit/network/web-service.ts';
import { sigilPrograms } from '../../harness/programs.ts';
import { inWorkspace } from '../../harness/workspace.ts';
import { attestNodes } from '../../spire/attested-nodes.ts';
import { assertRefused, flipped } from '../exchange.ts';
import { endpoints, ids } from './azure.ts';
import { clock, create, exchange } from './host.ts';
import { createSigner } from './signers.ts';

const root = createSigner('root');
const issuer = createSigner('issuer', root);
let issuerDownloads = 0;
const issuerUrl = await serveWeb(({ route }) => {
  if (route !== 'GET /moved') return new Reply(301, { location: '/moved' });
  issuerDownloads++;
  return new X509Certificate(readFileSync(issuer.path)).raw;
});
const signerFor = (name: string, by = issuer) =>
  createSigner(
    name,
    by,
    `subjectAltName=DNS:${name}`,
    `authorityInfoAccess=caIssuers;URI:${issuerUrl}/CA%2001.crt`,
  );
const azure = signerFor('westeurope.metadata.azure.com');
const impostor = signerFor('notmetadata.azure.com');
const tokenPath = join(temporaryFolder(), 'token');
writeFileSync(tokenPath, 'right\n');

const serverWith = (tenant: object) => ({
  ...endpoints,
  issuer_host: new URL(issuerUrl).host,
  trust_bundle_path: root.path,
  tenants: { 'demo.test': tenant },
});

async function serveMetadata({
  facts = {},
  pool = '',
  domain = 'demo.test',
  sign = (text: string): Buffer => azure.sign(text, '-noattr'),
}) {
  const url = await serveWeb(({ route, query }) => {
    if (route === 'GET /metadata/instance')
      return { compute: { subscriptionId: ids.subscription, vmScaleSetName: pool } };
    assert.equal(route, 'GET /metadata/attested/document');
    const text = JSON.stringify({
      nonce: query.get('nonce'),
      vmId: ids.vm,
      subscriptionId: ids.subscription,
      ...facts,
    });
    return { encoding: 'pkcs7', signature: sign(text).toString('base64') };
  });
  return { tenant_domain: domain, metadata_endpoint: url };
}

async function attest(node: Parameters<typeof serveMetadata>[0], data = {}, host = {}) {
  const server = {
    ...serverWith({ token_auth: { app_id: 'sigil', token_path: tokenPath } }),
    ...data,
  };
  return exchange(
    await create(agentSide, await serveMetadata(node)),
    await create(azureImds, server, host),
  );
}

const shared = [
  'network-security-group:net:edge',
  'resource-group:apps',
  `subscription-id:${ids.subscription}`,
  'virtual-network-subnet:mesh:front',
  'virtual-network:mesh',
  'vm-location:westeurope',
];

test('azure_imds gives a machine the same ID and selectors as SPIRE', () =>
  inWorkspace(async (workspace) => {
    const server = serverWith({
      secret_auth: { app_id: 'sigil', app_secret: 'right' },
      allowed_vm_tags: ['team'],
      restrict_to_subscriptions: [ids.subscription],
    });
    const { nodes } = await attestNodes(workspace, sigilPrograms, 'azure_imds', {
      server,
      agents: [await serveMetadata({})],
    });
    assert.deepEqual(nodes[`/spire/agent/azure_imds/${ids.tenant}/${ids.subscription}/${ids.vm}`], {
      canReattest: false,
      selectors: [...shared, 'vm-name:web', 'vm-tag:team:a'].map((value) => `azure_imds:${value}`),
    });
  }));

test('azure_imds finds a scale set member on a later page', async () => {
  assert.deepEqual((await attest({ pool: 'pool', facts: { vmId: ids.member } })).values, [
    ...shared,
    'vm-name:pool_1',
    'vmss-name:pool',
  ]);
});

test('azure_imds finds a member of a Flexible scale set', async () => {
  assert.deepEqual((await attest({ pool: 'flex', facts: { vmId: ids.flexVm } })).values, [
    ...shared,
    'vm-name:flex_1a2b',
    'vmss-name:flex',
  ]);
});

test("azure_imds downloads the signer's issuer once, across a redirect", async () => {
  const agent = await create(agentSide, await serveMetadata({}));
  const server = await create(azureImds, serverWith({}));
  const before = issuerDownloads;
  await exchange(agent, server);
  await exchange(agent, server);
  assert.equal(issuerDownloads - before, 1);
});

test('azure_imds trusts additional_trust_bundle_path beside the other roots', async () => {
  await attest({}, { trust_bundle_path: '', additional_trust_bundle_path: root.path });
  await attest({}, { additional_trust_bundle_path: impostor.path });
});

test("azure_imds accepts a document that names the signature algorithm as its digest, as Azure's do", async () => {
  const [sha256, sha256WithRsa] = ['0609608648016503040201', '06092a864886f70d01010b'];
  await attest({
    sign(text) {
      const hex = azure.sign(text, '-noattr').toString('hex');
      assert.ok(hex.includes(sha256));
      return Buffer.from(hex.replaceAll(sha256, sha256WithRsa), 'hex');
    },
  });
});

for (const [what, attempt, reason] of [
  [
    'a replayed document',
    () => attest({ facts: { nonce: 'earlier' } }),
    /nonce in the document does not match/,
  ],
  [
    'a forged signature',
    () => attest({ sign: (text) => flipped(azure.sign(text)) }),
    /does not verify/,
  ],
  [
    'a truncated document',
    () => attest({ sign: (text) => azure.sign(text).subarray(0, 900) }),
    /not DER/,
  ],
  [
    "an impostor that encloses Azure's certificate",
    () => attest({ sign: (text) => impostor.sign(text, '-certfile', azure.path) }),
    /metadata_domains/,
  ],
  [
    'a signer of another issuer',
    () => attest({ sign: signerFor('metadata.azure.com', createSigner('issuer')).sign }),
    /unknown authority/,
  ],
  ['a root that is not built in', () => attest({}, { trust_bundle_path: '' }), /unknown authority/],
  [
    'an expired signer',
    () => attest({}, {}, { clock: { ...clock, now: () => Date.now() + 2 * 86_400_000 } }),
    /expired/,
  ],
  ['an issuer on another host', () => attest({}, { issuer_host: 'localhost' }), /issuer_host/],
  ['a foreign tenant', () => attest({ domain: 'other.test' }), /not in tenants/],
  [
    'an excluded subscription',
    () => attest({}, serverWith({ restrict_to_subscriptions: ['other'] })),
    /restrict_to/,
  ],
] satisfies [string, () => Promise<unknown>, RegExp][])
  test(`azure_imds refuses ${what}`, () => assertRefused(attempt(), 'PERMISSION_DENIED', reason));

for (const [what, node, reason] of [
  ['a machine of a foreign subscription', { facts: { subscriptionId: ids.tenant } }, /not found/],
  ['a machine that claims a Flexible scale set', { pool: 'flex' }, /not found/],
  ['a machine that its scale set does not list', { pool: 'pool' }, /not found/],
  [
    'a machine whose interface is not indexed',
    { facts: { vmId: ids.newVm } },
    /no network interface/,
  ],
] as const)
  test(`azure_imds gives a retryable error for ${what}`, () =>
    assertRefused(attest(node), 'UNAVAILABLE', reason));
