// This folder holds the part of `k8s check` that asks the running server. What it cannot ask is a finding too.
import { findingsAbout, type Finding } from '../../../common/catalog/finding.ts';
import { warningRatio, whenFull } from '../../state/state-format.ts';

/** The body of `/ready`, by the name of each check. */
export type HealthDetails = Readonly<
  Record<string, Readonly<Record<string, string | number | undefined>> | undefined>
>;

const { ok, warning, missing } = findingsAbout('The running server');

const rows = [
  [
    'server',
    'err',
    'a finished start',
    'remove this cause, and the server continues by itself; see docs/outages.md',
  ],
  ['server.ca', 'err', 'a CA that signs', "bring back the key manager, and read the server's log"],
  [
    'server.ca.rotator',
    'err',
    'the rotation of the CA',
    'bring back the datastore or the upstream authority before the CA expires',
  ],
  [
    'catalog.datastore',
    'err',
    'a datastore that answers',
    'bring the database back, and do not restart the server meanwhile',
  ],
  [
    'catalog.datastore',
    'write_err',
    'a datastore that accepts writes',
    'free space on its disk, or connect the server to a primary that answers',
  ],
  [
    'state_secret',
    'err',
    'a state Secret that can be written',
    'apply the chart again for the role of the server, or wait for the API server; do not restart the server meanwhile',
  ],
] as const;

export function healthFindings(details: HealthDetails): Finding[] {
  const findings = rows.flatMap(([check, key, what, fix]) => {
    if (details[check] === undefined) return [];
    const failure = details[check][key];
    return failure === undefined ? ok(what) : missing(what, String(failure), fix);
  });
  return [...findings, ...stateSecretFindings(details['state_secret'] ?? {})];
}

function stateSecretFindings(details: NonNullable<HealthDetails[string]>): Finding[] {
  const { used_ratio: used, primary_err: refusal, earlier_keys_until_ms: untilMs } = details;
  const findings: Finding[] = [];
  if (typeof used === 'number') {
    const what = `space in the state Secret, which is ${Math.round(100 * used)} % full`;
    const detail = 'at 100 %, new entries, agents and tokens are refused';
    findings.push(used < warningRatio ? ok(what) : warning(what, detail, whenFull));
  }
  if (refusal !== undefined) {
    const what = 'a state Secret that no forced sync can empty';
    findings.push(warning(what, String(refusal), 'grant the rights in docs/storage.md'));
  }
  if (typeof untilMs === 'number') {
    findings.push(
      warning(
        'private keys only in the key service',
        `the state Secret still holds keys of the key manager "disk", which are trusted until ${new Date(untilMs).toISOString()}`,
        'wait until then, or revoke their authorities once you will not roll back; see docs/ca-rotation.md',
      ),
    );
  }
  return findings;
}
