import type { Init } from '../../common/rpc/contract.ts';
import { holdingsLimits, type HoldingsReport } from '../../common/rpc/services/server-console.ts';
import type { Bundle } from '../../common/spiffe/bundle.ts';
import type { IdentityView } from '../../common/spiffe/identity-view.ts';
import { selectorText, type Selector } from '../../common/spiffe/selector.ts';
import type { X509Svid } from '../../common/spiffe/x509-svid.ts';
import { parseCertificate } from '../../common/x509/certificate.ts';
import type { StreamRecord } from '../../sds/registry.ts';

interface Caller {
  readonly selectors: readonly Selector[];
  current(): IdentityView | undefined;
}

type Chain = Pick<X509Svid, 'chainDer'>;

interface Sources {
  /** The agent's own X509-SVID. */
  readonly findOwn: () => Chain | undefined;
  readonly manager: { readonly bundle: Bundle | undefined; usedSvids(): readonly X509Svid[] };
  readonly streams: { list(): readonly StreamRecord[] };
  readonly callers: { list(): readonly Caller[] };
}

/** Describes the identities that this node's workloads hold or lack, for the server. */
export function createHoldings({
  findOwn,
  manager,
  streams,
  callers,
}: Sources): (nowMs: number) => Init<HoldingsReport> {
  let lackedBefore = new WeakSet<Caller>();
  return (nowMs) => {
    const svids = manager.usedSvids().toSorted((a, b) => a.notAfterMs - b.notAfterMs);
    const [open, own] = [streams.list(), findOwn()];
    const lacking = callers.list().filter((caller) => caller.current()?.identities.length === 0);
    // Report only callers that also lacked an identity last time, because every new workload lacks
    // one briefly.
    const unserved = lacking.filter((caller) => lackedBefore.has(caller));
    lackedBefore = new WeakSet(lacking);
    const isOverdue = ({ notBeforeMs, notAfterMs }: X509Svid) =>
      notAfterMs - nowMs < (notAfterMs - notBeforeMs) / 5;
    return {
      roots: few(manager.bundle?.x509Authorities.toReversed() ?? []).map(
        ({ der }) => parseCertificate(der).subjectKeyId,
      ),
      signers: signersOf(svids),
      own_signers: own === undefined ? [] : few(issuersOf(own)),
      svids: svids.length,
      ...(svids[0] && { first: heldOf(svids[0]) }),
      overdue: few(svids.filter(isOverdue)).map(heldOf),
      unserved: few(unserved).map(describe),
      envoys: new Set(open.map(({ connectionId }) => connectionId)).size,
      envoys_behind: few(open.filter(lacksBundle).map(({ nodeId }) => cut(nodeId))),
      envoy_faults: few(open.flatMap(faultsOf)).map(cut),
      sent_at_ms: nowMs,
    };
  };
}

function signersOf(svids: readonly X509Svid[]) {
  const pairs = svids.flatMap((svid) => issuersOf(svid).map((issuer) => ({ issuer, id: svid.id })));
  return few(Map.groupBy(pairs, ({ issuer }) => issuer)).map(([issuer, signed]) => ({
    authority_id: issuer,
    svids: signed.length,
    spiffe_ids: signed.slice(0, holdingsLimits.examples).map(({ id }) => cut(id)),
  }));
}

function issuersOf(svid: Chain): readonly string[] {
  const found =
    issuers.get(svid) ?? svid.chainDer.map((der) => parseCertificate(der).authorityKeyId);
  issuers.set(svid, found);
  return found;
}

/**
 * Describes a caller by allow-listed selectors only. Others, such as `docker:env`, can contain
 * secrets.
 */
function describe(caller: Caller) {
  const texts = caller.selectors.map(selectorText);
  const valueOf = (prefix: string) =>
    texts.find((text) => text.startsWith(prefix))?.slice(prefix.length) ?? [];
  return {
    pod: cut(['k8s:ns:', 'k8s:pod-name:'].flatMap(valueOf).join('/')),
    description: cut(
      texts
        .filter((text) =>
          /^(unix:(uid|path)|docker:image_id|systemd:id|k8s:(sa|container-name)):/.test(text),
        )
        .join(' '),
    ),
    reason: cut(caller.current()?.pending[0]?.reason ?? 'no entry matches its selectors'),
  };
}

function lacksBundle({ names }: StreamRecord): boolean {
  return names.some((name) => name.kind === 'bundle' && name.versionAcked !== name.versionSent);
}

/** Lists a stream's problems without Envoy's error text, which may quote a secret. */
function faultsOf({ nodeId, names }: StreamRecord): string[] {
  return names.flatMap(({ name, quarantined, standing }) => {
    if (quarantined) return `Envoy ${nodeId} refused ${name}`;
    return standing === 'expired' ? `Envoy ${nodeId} holds ${name}, which has expired` : [];
  });
}

const issuers = new WeakMap<Chain, readonly string[]>();
const heldOf = ({ id, notAfterMs }: X509Svid) => ({
  spiffe_id: cut(id),
  expires_at_ms: notAfterMs,
});
const few = <T>(all: Iterable<T>) => [...new Set(all)].slice(0, holdingsLimits.members);
const cut = (text: string) => text.slice(0, holdingsLimits.characters).toWellFormed();
