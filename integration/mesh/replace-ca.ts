import assert from 'node:assert/strict';
import { decodePem } from '../../common/x509/pem.ts';
import { eventually, when } from '../harness/poll.ts';
import type { VirtualMachine } from './virtual-machine.ts';

/** Returns a page of a sidecar's admin interface. */
type Admin = (path: string) => Promise<string>;

interface TrustDomain {
  /** Runs a command of its server with `-output json`. */
  json(...words: string[]): Promise<unknown>;
  readonly sidecars: readonly Admin[];
  /** Those whose agents cannot attest again, and so must leave the old CA before it is revoked. */
  readonly machines: readonly VirtualMachine[];
}

interface Partner {
  readonly sidecar: Admin;
  /** Gives the partner's server the current bundle. */
  refresh(): Promise<unknown>;
}

/** Replaces and revokes the CA of a trust domain, as docs/ca-rotation.md says. */
export async function replaceCa(own: TrustDomain, partner?: Partner): Promise<void> {
  const authority = async (...words: string[]) =>
    (await own.json('localauthority', 'x509', ...words)) as Record<
      'active' | 'prepared',
      { authority_id: string }
    >;
  const rotationsOf = ({ log }: VirtualMachine) =>
    log.split('Rotated the X509-SVID of the agent').length;
  const rotations = own.machines.map(rotationsOf);
  const everybody = [...own.sidecars, ...(partner ? [partner.sidecar] : [])];

  await authority('prepare');
  const { active, prepared } = await authority('show');
  const [oldId, newId] = [active.authority_id, prepared.authority_id];
  await partner?.refresh();
  await waitForSecrets('every bundle with the old root has the new one', everybody, (secrets) => {
    const bundles = secrets.filter((one) => !one.isSvid && one.mentions(oldId));
    return bundles.length > 0 && bundles.every((one) => one.mentions(newId));
  });

  await authority('activate', '-authorityID', newId);
  await authority('taint', '-authorityID', oldId);
  await waitForSecrets('the new CA has signed every X509-SVID', own.sidecars, (secrets) => {
    const svids = secrets.filter((one) => one.isSvid);
    return svids.length > 0 && svids.every((one) => one.mentions(newId));
  });
  await eventually('the agents have left the old CA', () =>
    when(own.machines.every((machine, at) => rotationsOf(machine) !== rotations[at])),
  );

  await authority('revoke', '-authorityID', oldId);
  await partner?.refresh();
  await waitForSecrets('the old root is gone', everybody, (secrets) =>
    secrets.every((one) => !one.mentions(oldId)),
  );
}

interface Secret {
  readonly isSvid: boolean;
  /** Returns true if one of its certificates has this key ID, as its own or as its issuer's. */
  mentions(authorityId: string): boolean;
}

async function waitForSecrets(
  what: string,
  sidecars: readonly Admin[],
  holds: (secrets: readonly Secret[]) => boolean,
): Promise<void> {
  for (const admin of sidecars)
    await eventually(what, async () => when(holds(await secretsOf(admin))), { everyMs: 200 });
}

async function secretsOf(admin: Admin): Promise<Secret[]> {
  const dump = await admin('/config_dump?resource=dynamic_active_secrets');
  const { configs } = JSON.parse(dump) as { configs: { secret: object }[] };
  assert.notEqual(configs.length, 0);
  return configs.map(({ secret }) => {
    const certificates = [...JSON.stringify(secret).matchAll(/"inline_bytes":"(.*?)"/g)]
      .flatMap(([, base64 = '']) => decodePem(atob(base64), 'CERTIFICATE'))
      .map(({ der }) => Buffer.from(der));
    return {
      isSvid: 'tls_certificate' in secret,
      mentions: (id) => certificates.some((der) => der.includes(id, 0, 'hex')),
    };
  });
}
