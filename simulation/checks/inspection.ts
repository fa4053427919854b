// This folder checks the world after it should have recovered. The checks compare what workloads
// hold with the operator's own record of grants, and verify certificates with OpenSSL, so that a
// bug in Sigil cannot hide itself.
import { hasCode, messageOf } from '../../common/errors/spiffe-error.ts';
import { trustDomain } from '../database.ts';
import { federatedTrustDomain } from '../federated-domain.ts';
import { findNodeViolation } from './cluster.ts';
import { findPolicyViolation } from './policies.ts';
import type { SimAgent } from '../sim-agent.ts';
import { audiences, type Workload } from '../workload.ts';
import type { World } from '../world.ts';
import { chainsTo, leafOf, readToken, textOf } from '../independent-verifier.ts';

const watchedMs = 30_000;
/** Per program. About twice what an idle program needs. */
const maxEvents = 120;
const maxTimers = 40;
/** A server with a cluster runs the loops of its registrar and its mesh too. */
const programsPerCluster = 2;

/**
 * Checks a world that should have recovered. Returns the first violation, or undefined. Takes about
 * a simulated minute.
 */
export async function inspect(world: World): Promise<string | undefined> {
  const idleViolation = await findIdleViolation(world);
  for (const { admin, name } of world.servers) {
    if (admin === undefined) return `${name} does not serve`;
  }
  const { barred } = world.operator;
  const isAdmitted = ({ node }: Workload) => !barred.has(node);
  for (const agent of barred) {
    const violation = await findBarredViolation(world, agent);
    if (violation !== undefined) return `${agent.name} is banned or evicted, but ${violation}`;
  }
  for (const { name, state } of world.agents.filter((agent) => !barred.has(agent))) {
    if (state?.kind !== 'active') return `${name} is not active: ${messageOf(state?.error)}`;
  }
  for (const workload of world.allWorkloads.filter(isAdmitted)) {
    const violation =
      findCredentialsViolation(world, workload) ??
      (await findTokenViolation(world, workload)) ??
      (await findDelegationViolation(world, workload));
    if (violation !== undefined) return `${workload.name} ${violation}`;
  }
  for (const delegate of world.delegates.filter(isAdmitted)) {
    const violation = await findDelegateViolation(world, delegate);
    if (violation !== undefined) return `${delegate.name} ${violation}`;
  }
  for (const sidecar of world.sidecars.filter(({ pod }) => isAdmitted(pod))) {
    const { cluster } = world;
    const violation =
      cluster && (findNodeViolation(cluster, sidecar) ?? findPolicyViolation(cluster, sidecar));
    if (violation !== undefined) return violation;
  }
  return idleViolation;
}

/** Reports a workload whose X509-SVID has expired. Call it only while nothing blocks renewals. */
export function findLoss({ allWorkloads, operator, scheduler }: World): string | undefined {
  const expired = allWorkloads.find(
    (one) =>
      !operator.recentGrants(one).includes(undefined) &&
      one.credentials !== undefined &&
      leafOf(one.credentials.chainDer).notAfterMs <= scheduler.date,
  );
  return expired && `the X509-SVID of ${expired.name} expired although a server could be reached`;
}

/**
 * Checks that idle programs run few events, hold few timers and log no errors. Uses exact timers,
 * because delayed ones would hide a busy loop.
 */
async function findIdleViolation({
  cluster,
  machines,
  operator,
  servers,
  timeline,
  scheduler,
}: World): Promise<string | undefined> {
  const { isExact } = scheduler;
  scheduler.isExact = true;
  scheduler.markChanged();
  await scheduler.advance(watchedMs / 2);
  const before = scheduler.eventsRun;
  timeline.lastError = undefined;
  await scheduler.advance(watchedMs);
  scheduler.isExact = isExact;
  const events = scheduler.eventsRun - before;
  const programs = machines.length + (cluster ? programsPerCluster * servers.length : 0);
  if (events > maxEvents * programs) return `idle programs ran ${events} events in 30 s`;
  if (scheduler.pending > maxTimers * programs) return `${scheduler.pending} timers are set`;
  // A barred agent logs each refusal.
  return operator.barred.size > 0 ? undefined : timeline.lastError;
}

async function findBarredViolation(
  { allWorkloads, scheduler }: World,
  agent: SimAgent,
): Promise<string | undefined> {
  if (agent.state?.kind === 'active') return 'is active';
  for (const workload of allWorkloads.filter(({ node }) => node === agent)) {
    if (workload.isServed) return `still serves the stream of ${workload.name}`;
    const { token } = await scheduler.until(workload.fetchToken());
    if (token !== undefined) return `gives ${workload.name} a token`;
  }
  return undefined;
}

function findCredentialsViolation(
  { database, operator, federatedDomain, scheduler }: World,
  workload: Workload,
): string | undefined {
  const { credentials, lastError } = workload;
  const grant = operator.grantOf(workload);
  if (grant === undefined) {
    // An SDS stream stays open and Envoy keeps its certificate. InvariantChecker verifies that it
    // gets no new one.
    const isRefused =
      credentials?.spiffeId === undefined || hasCode(lastError, 'PERMISSION_DENIED');
    return isRefused ? undefined : 'keeps its stream without an entry';
  }
  if (credentials === undefined || lastError !== undefined)
    return `is not served: ${messageOf(lastError)}`;
  const leaf = leafOf(credentials.chainDer);
  const roots = database.bundle?.x509Authorities ?? [];
  const holds = (name: string, ders: readonly Uint8Array[]) =>
    listOf(credentials.bundles.get(name) ?? []) === listOf(ders);
  if (leaf.spiffeId !== `spiffe://${trustDomain}${grant.path}`) return `is still ${leaf.spiffeId}`;
  if (leaf.dnsNames.join() !== grant.dnsNames.join()) return 'has outdated DNS names';
  if (leaf.notAfterMs <= scheduler.date) return 'has an X509-SVID that has expired';
  if (leaf.notBeforeMs > scheduler.date) return 'has an X509-SVID from the future';
  if (!chainsTo(credentials.chainDer, database.untaintedRoots))
    return 'has an X509-SVID of a tainted or unknown authority';
  if (
    !holds(
      trustDomain,
      roots.map(({ der }) => der),
    )
  )
    return 'has an outdated bundle';
  return holds(federatedTrustDomain, grant.federates ? federatedDomain.rootsDer : [])
    ? undefined
    : 'has an outdated bundle of the partner';
}

/** Asks for two audiences at once, so that the agent has both requests in flight. */
async function findTokenViolation(world: World, workload: Workload): Promise<string | undefined> {
  const fetching = [audiences[0], world.pick(audiences)].map((one) => workload.fetchToken(one));
  const answers = await world.scheduler.until(Promise.all(fetching));
  return answers.map((answer) => findAnswerViolation(world, workload, answer)).find(Boolean);
}

function findAnswerViolation(
  { database, operator }: World,
  workload: Workload,
  { error, token = '' }: Awaited<ReturnType<Workload['fetchToken']>>,
): string | undefined {
  if (operator.grantOf(workload) === undefined) {
    if (error === undefined) return 'gets a token without an entry';
    // Any other error means that the agent still has the entry, and only the server refused.
    return hasCode(error, 'PERMISSION_DENIED')
      ? undefined
      : `has no entry, yet is not denied: ${messageOf(error)}`;
  }
  if (error !== undefined) return `gets no token: ${messageOf(error)}`;
  const { isSignedBy } = readToken(token);
  const isTrusted = database.bundle?.jwtAuthorities.some((key) => !key.tainted && isSignedBy(key));
  return isTrusted === true ? undefined : 'gets a token of a tainted or unknown key';
}

function findDelegationViolation(
  { scheduler }: World,
  workload: Workload,
): Promise<string | undefined> {
  return scheduler.until(workload.fetchAllRoots()).then(
    () => 'may use the Delegated Identity API',
    () => undefined,
  );
}

/**
 * Checks that a delegate receives the federated roots exactly when an entry on its node federates.
 */
async function findDelegateViolation(
  { operator, federatedDomain, scheduler, workloads }: World,
  delegate: Workload,
): Promise<string | undefined> {
  const isNamed = workloads.some(
    (one) => one.node === delegate.node && operator.grantOf(one)?.federates,
  );
  try {
    const received = (await scheduler.until(delegate.fetchAllRoots())).get(federatedTrustDomain);
    if (received?.length === 0) return 'is told an empty bundle of the partner';
    const isRight = listOf(received ?? []) === listOf(isNamed ? federatedDomain.rootsDer : []);
    return isRight ? undefined : 'is told an outdated bundle of the partner';
  } catch (error) {
    return `is told no bundles: ${messageOf(error)}`;
  }
}

function listOf(ders: readonly Uint8Array[]): string {
  return ders.map(textOf).sort().join();
}
