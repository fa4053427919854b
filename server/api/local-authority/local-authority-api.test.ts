import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { connect } from 'node:tls';
import { bundleService } from '../../../common/rpc/services/bundle.ts';
import { localAuthorityService } from '../../../common/rpc/services/local-authority.ts';
import { parseCertificate } from '../../../common/x509/certificate.ts';
import { certificatesToPem } from '../../../common/x509/pem.ts';
import { createTestCa } from '../../../testkit/pki/test-ca.ts';
import { startTestServer } from '../../../testkit/server/running-server.ts';

const timeoutMs = 10_000;

test('the LocalAuthority API prepares and activates an X.509 authority, then taints and revokes the old one', async (t) => {
  const { admin } = await startTestServer(t);
  const service = localAuthorityService;
  const state = () => admin.unary(service.GetX509AuthorityState, {}, { timeoutMs });
  const roots = async () => {
    const bundle = await admin.unary(bundleService.GetBundle, {}, { timeoutMs });
    return bundle.x509_authorities.map(({ tainted }) => tainted);
  };
  const old = (await state()).active?.authority_id ?? '';
  const { prepared_authority: prepared } = await admin.unary(
    service.PrepareX509Authority,
    {},
    { timeoutMs },
  );
  const next = prepared?.authority_id ?? '';
  assert.match(next, /^[0-9a-f]{40}$/);
  assert.deepEqual([(await state()).prepared?.authority_id, await roots()], [next, [false, false]]);
  await admin.unary(service.ActivateX509Authority, { authority_id: next }, { timeoutMs });
  const activated = await state();
  assert.deepEqual([activated.active?.authority_id, activated.old?.authority_id], [next, old]);
  await admin.unary(service.TaintX509Authority, { authority_id: old }, { timeoutMs });
  assert.deepEqual((await roots()).sort(), [false, true]);
  await admin.unary(service.RevokeX509Authority, { authority_id: old }, { timeoutMs });
  assert.deepEqual(await roots(), [false]);
});

test('TaintX509Authority rotates the server X509-SVID before it returns, so revocation can follow at once', async (t) => {
  const { admin, server } = await startTestServer(t);
  const service = localAuthorityService;
  const old = (await admin.unary(service.GetX509AuthorityState, {}, { timeoutMs })).active;
  const { prepared_authority: next } = await admin.unary(
    service.PrepareX509Authority,
    {},
    { timeoutMs },
  );
  await admin.unary(service.ActivateX509Authority, next ?? {}, { timeoutMs });
  assert.equal(await issuerShownAt(server.address.port), old?.authority_id);
  await admin.unary(service.TaintX509Authority, old ?? {}, { timeoutMs });
  assert.equal(await issuerShownAt(server.address.port), next?.authority_id);
});

test('ActivateX509Authority rejects an empty ID and an ID that is not the prepared authority', async (t) => {
  const { admin } = await startTestServer(t);
  for (const authority_id of ['', 'ff']) {
    await assert.rejects(
      admin.unary(localAuthorityService.ActivateX509Authority, { authority_id }, { timeoutMs }),
      { code: 'INVALID_ARGUMENT' },
    );
  }
});

test('with an upstream authority, a self-signed CA from before can be tainted and revoked, but no intermediate', async (t) => {
  const options = { plugins: '' };
  const server = await startTestServer(t, options);
  const { rootDer, keyPair } = await createTestCa({ trustDomain: 'zeta.test' });
  const path = `${server.folder}/upstream`;
  writeFileSync(`${path}.crt`, certificatesToPem([rootDer]));
  writeFileSync(`${path}.key`, keyPair.privateKey.export({ type: 'pkcs8', format: 'pem' }));
  options.plugins = `UpstreamAuthority "disk" { plugin_data { cert_file_path = "${path}.crt", key_file_path = "${path}.key" } }`;
  await server.restart();
  const [{ admin }, service] = [server, localAuthorityService];
  const replace = async () => {
    await admin.unary(service.PrepareX509Authority, {});
    const { active, prepared } = await admin.unary(service.GetX509AuthorityState, {});
    await admin.unary(service.ActivateX509Authority, { authority_id: prepared!.authority_id });
    return { authority_id: active!.authority_id };
  };
  const selfSigned = await replace();
  await admin.unary(service.TaintX509Authority, selfSigned);
  await admin.unary(service.RevokeX509Authority, selfSigned);
  const { x509_authorities: roots } = await admin.unary(bundleService.GetBundle, {});
  assert.equal(certificatesToPem(roots.map(({ asn1 }) => asn1)), certificatesToPem([rootDer]));
  const intermediate = await replace();
  await assert.rejects(
    admin.unary(service.TaintX509Authority, intermediate),
    /if there is an upstream authority/,
  );
  await assert.rejects(
    admin.unary(service.RevokeX509Authority, intermediate),
    /if there is an upstream authority/,
  );
});

test('the LocalAuthority API rejects an upstream taint without an upstream, and does not serve WIT', async (t) => {
  const { admin } = await startTestServer(t);
  await assert.rejects(
    admin.unary(
      localAuthorityService.TaintX509UpstreamAuthority,
      { subject_key_id: 'ff' },
      { timeoutMs },
    ),
    { code: 'FAILED_PRECONDITION', message: 'upstream authority is not configured' },
  );
  await assert.rejects(admin.unary(localAuthorityService.GetWITAuthorityState, {}, { timeoutMs }), {
    code: 'UNIMPLEMENTED',
  });
});

test('the LocalAuthority API reports and prepares JWT authorities', async (t) => {
  const { admin } = await startTestServer(t);
  const state = await admin.unary(localAuthorityService.GetJWTAuthorityState, {}, { timeoutMs });
  assert.match(state.active?.authority_id ?? '', /^[A-Za-z0-9]{32}$/);
  await admin.unary(localAuthorityService.PrepareJWTAuthority, {}, { timeoutMs });
});

/** Returns the ID of the authority that signed the certificate on the server's port. */
async function issuerShownAt(port: number): Promise<string> {
  const socket = connect({ host: '127.0.0.1', port, rejectUnauthorized: false });
  await once(socket, 'secureConnect');
  const leaf = socket.getPeerX509Certificate();
  socket.destroy();
  return parseCertificate(leaf?.raw ?? new Uint8Array()).authorityKeyId;
}
