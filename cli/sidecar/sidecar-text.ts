import { anyIdentity, isShared, parseGrant, prefixOf } from '../../mesh/policy/grants.ts';
import { portsText } from '../../mesh/sidecar/sidecar.ts';
import type { LiveState } from './live-state.ts';
import type { SidecarReport } from './sidecar-report.ts';

/** The lines under each heading. A heading without lines is left out. */
type Sections = Readonly<Record<string, readonly string[]>>;

const maxLines = 10;

/** Returns the summary of a report. */
export function sidecarText({ pod, ports, live, server }: SidecarReport): string {
  const rejections = [
    ...('error' in live ? [] : [...live.rejections, ...live.rejection_counters]),
    ...('error' in server ? [] : lineIf(server.rejection, 'reported by the agent: ')),
  ];
  const sections: Sections = {
    Pod: [pod],
    Ports: [
      ports.mode === 'strict' ? 'strict: only mTLS' : 'permissive: mTLS and plaintext',
      ...lineIf(ports.permissive, 'also plaintext: '),
      ...lineIf(ports.http, 'HTTP: '),
      ...lineIf(ports.excluded_inbound, 'excluded inbound: '),
      ...lineIf(ports.excluded_outbound, 'excluded outbound: '),
      ...lineIf(ports.plaintext_networks ?? '', 'plaintext networks: '),
    ],
    ...('error' in live
      ? {
          Envoy: [
            `unknown: ${live.error}`,
            ...('error' in server
              ? []
              : ["this shows only the pod's spec and what the server knows"]),
          ],
        }
      : liveSections(live)),
    ...serverSections(server),
    Rejected: rejections.length > 0 || 'error' in live ? rejections : ['nothing'],
  };
  return Object.entries(sections)
    .flatMap(([heading, lines]) =>
      shortened(lines).map(
        (line, at) => `${(at === 0 ? heading : '').padEnd(14)}${line.replaceAll(/\p{C}/gu, ' ')}\n`,
      ),
    )
    .join('');
}

function liveSections(live: LiveState): Sections {
  const { identity, grants, http_rules: rules } = live;
  const granted = grants.active.length > 0 ? grants.active.map(grantText) : ['nobody'];
  const destinations = live.destinations.map(({ address, spiffe_ids: ids, is_pooled: isPooled }) =>
    ids.length === 0
      ? `${address} plaintext`
      : `${address} ${isPooled ? 'pooled ' : ''}mTLS to ${ids.join(', ')}`,
  );
  return {
    Identity: [identity ? `${identity.spiffe_id}, valid until ${identity.expires_at}` : 'none'],
    Agent: [live.is_agent_connected ? 'connected' : 'not connected, so no change arrives'],
    Grants: live.admits_everybody ? ['everybody, until the agent has sent the grants'] : granted,
    Retired: grants.retired.map(
      (chain) => `an earlier grant, kept only for open connections: ${grantText(chain)}`,
    ),
    Blocked: grants.blocked,
    'HTTP rules': rules
      ? [
          rules.enforced === null ? 'every request passes' : `${rules.enforced} enforced`,
          ...(rules.audited === null ? [] : [`${rules.audited} audited`]),
        ]
      : [],
    Destinations: destinations.length > 0 ? [...new Set(destinations)].sort() : ['none'],
  };
}

function serverSections(server: SidecarReport['server']): Sections {
  if ('error' in server) return { Policies: [`unknown: ${server.error}`] };
  const { acknowledged_policies: held, expected_policies: expected } = server;
  const versions = `${held === expected ? 'current' : 'not current'}: acknowledged ${held || 'none'}, expected ${expected}`;
  return {
    Status: server.reason === 'InMesh' ? [] : [`${server.reason}: ${server.message}`],
    Policies: [
      expected ? versions : 'unknown: the server is older than 0.5',
      ...lineIf(server.policy_warning),
    ],
  };
}

function grantText(chain: string): string {
  const grant = prefixOf(chain);
  if (isShared(grant))
    return grant === anyIdentity ? 'every mTLS caller' : `every caller of ${grant}`;
  const { caller, network, ports } = parseGrant(grant);
  const where = ports ? `port ${portsText([[ports.first, ports.last]])}` : 'all ports';
  return `${caller}${network ? ` from ${network}` : ''} on ${where}`;
}

function lineIf(text: string, label = ''): string[] {
  return text === '' ? [] : [label + text];
}

function shortened(lines: readonly string[]): readonly string[] {
  if (lines.length <= maxLines) return lines;
  return [...lines.slice(0, maxLines), `and ${lines.length - maxLines} more; see -o json`];
}
