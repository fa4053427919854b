import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ResolvedRule } from '../policy/decision.ts';
import { asEnforcing, PodAccess, type CalledPod } from './pod-access.ts';

test("PodAccess refuses an agent's own identity where it is told to, unless an enforcing policy names it", () => {
  const agent = 'spiffe://example.org/spire/agent/join_token/1';
  const named = { name: 'agents', selector: [], rules: [{ callers: [agent], ports: [] }] };
  const outcomeOf = (caller: string, refusesAgents: boolean, policies: (typeof named)[] = []) => {
    const identities = { trustDomain: 'example.org', blocked: new Set<string>(), refusesAgents };
    const access = new PodAccess({ labels: {}, sidecar: {} }, policies, identities);
    return access.decide({ caller, port: 80 }).outcome;
  };
  const audited = { ...named, isEnforcing: false };
  assert.equal(outcomeOf(agent, false), 'open');
  assert.equal(outcomeOf(agent, true), 'foreign');
  assert.equal(outcomeOf(agent, true, [audited]), 'foreign');
  assert.equal(outcomeOf(agent, true, [named]), 'allowed');
  assert.equal(outcomeOf('spiffe://example.org/ns/spire/agent/web', true), 'open');
});

const web = 'spiffe://example.org/web';
const call = { caller: web, port: 80 };
const plaintextCall = { caller: 'plaintext', port: 80 };
const network = 'plaintext@10.0.0.0/24';
const podWith = (sidecar: CalledPod['sidecar']): CalledPod => ({ labels: {}, sidecar });
const policyOf = (...rules: ResolvedRule[]) => ({ name: 'orders', selector: [], rules });
const under = (prefix: string) => ({ methods: [], path_prefix: prefix });

test('PodAccess refuses a blocked caller although a policy allows it', () => {
  const callers = [web, `${web}hook`];
  const identities = { trustDomain: 'example.org', blocked: new Set([web]) };
  const access = new PodAccess(podWith({}), [policyOf({ callers, ports: [] })], identities);
  assert.deepEqual(
    callers.map((caller) => access.decide({ ...call, caller }).outcome),
    ['blocked', 'allowed'],
  );
});

test('PodAccess opens a pod without a policy to exactly its own trust domain, by default with its agents', () => {
  const access = new PodAccess(podWith({}), [], { trustDomain: 'example.org', blocked: new Set() });
  const callers = [web, 'spiffe://example.org/spire/agent/a', 'spiffe://example.orgx/web'];
  assert.deepEqual(
    callers.map((caller) => access.decide({ ...call, caller }).outcome),
    ['open', 'open', 'foreign'],
  );
});

test('PodAccess refuses plaintext only on the strict ports of a strict pod', () => {
  const outcomes = (mode: 'strict' | 'permissive', caller: string) => {
    const pod = podWith({ mode, plainPorts: [[80, 80]], permissivePorts: [[81, 81]] });
    return [80, 81, 82].map((port) => new PodAccess(pod, []).decide({ caller, port }).outcome);
  };
  assert.deepEqual(outcomes('strict', 'plaintext'), ['open', 'open', 'refused']);
  assert.deepEqual(outcomes('permissive', 'plaintext'), ['open', 'open', 'open']);
  assert.deepEqual(outcomes('strict', web), ['open', 'open', 'open']);
});

test("PodAccess decides by a plaintext client's address, and answers unknown without it", () => {
  const policy = policyOf({ callers: [network], ports: [] });
  const access = new PodAccess(podWith({}), [policyOf(), policy]);
  const decide = (address?: string) => access.decide({ ...plaintextCall, address });
  assert.deepEqual(decide('10.0.0.255'), { outcome: 'allowed', policy, ruleIndex: 0 });
  assert.deepEqual(decide('10.0.1.0'), { outcome: 'denied' });
  assert.deepEqual(decide(), { outcome: 'unknown', policy, ruleIndex: 0 });
});

test('PodAccess finds a bypass only for an excluded port, a missing sidecar or one of protocol 1', () => {
  const isBypassed = (sidecar: CalledPod['sidecar']) =>
    new PodAccess(podWith(sidecar), []).findBypass(80) !== undefined;
  assert.equal(isBypassed({ excludedPorts: [[80, 81]] }), true);
  assert.equal(isBypassed({ excludedPorts: [[81, 81]] }), false);
  assert.equal(isBypassed(undefined), true);
  assert.equal(isBypassed({}), false);
  assert.equal(isBypassed({ protocol: 1 }), true);
  assert.equal(isBypassed({ protocol: 2 }), false);
});

test("PodAccess.portsFor returns the ports of the caller's rules, and only HTTP ports for an HTTP rule", () => {
  const portsBy = (rule: ResolvedRule) =>
    new PodAccess(podWith({ httpPorts: [81] }), [policyOf(rule)]).portsFor({ caller: web });
  assert.deepEqual(portsBy({ callers: [web], ports: [80] }), [[80, 80]]);
  assert.deepEqual(portsBy({ callers: [`${web}hook`], ports: [80] }), []);
  assert.deepEqual(portsBy({ callers: [web], ports: [] }), [[0, 65_535]]);
  assert.deepEqual(portsBy({ callers: [web], ports: [], http: [under('')] }), [[81, 81]]);
});

test('PodAccess.plaintextPorts is limited only by a policy that the sidecar enforces', () => {
  const policy = policyOf({ callers: [network], ports: [80] });
  const portsOf = (protocol: number, isEnforcing: boolean) => {
    const pod = podWith({ protocol, excludedPorts: [[90, 90]] });
    return new PodAccess(pod, [{ ...policy, isEnforcing }]).plaintextPorts;
  };
  assert.deepEqual(portsOf(2, true), [
    [80, 80],
    [90, 90],
  ]);
  assert.deepEqual(portsOf(1, true), [[0, 65_535]]);
  assert.deepEqual(portsOf(2, false), [[0, 65_535]]);
});

test('PodAccess.allowsRequests needs a rule of the connection for each request, unless the pod has no policy', () => {
  const http = [under('/a'), under('/b')];
  const access = new PodAccess(podWith({}), [policyOf({ callers: [web], ports: [80], http })]);
  assert.equal(access.allowsRequests(call, http), true);
  assert.equal(access.allowsRequests(call, [...http, under('/c')]), false);
  assert.equal(access.allowsRequests({ ...call, port: 81 }, http), false);
  assert.equal(new PodAccess(podWith({}), []).allowsRequests(call, http), true);
});

test('PodAccess counts requests from an unknown address as possible, but not as allowed', () => {
  const http = [under('/a')];
  const access = new PodAccess(podWith({}), [policyOf({ callers: [network], ports: [], http })]);
  assert.deepEqual(access.requestsOn(plaintextCall), http);
  assert.equal(access.allowsRequests(plaintextCall, http), false);
  assert.equal(access.allowsRequests({ ...plaintextCall, address: '10.0.0.1' }, http), true);
});

test('asEnforcing makes a policy in mode Audit enforce', () => {
  const audited = [{ ...policyOf(), isEnforcing: false }];
  assert.equal(new PodAccess(podWith({}), audited).isEnforced, false);
  assert.equal(new PodAccess(podWith({}), asEnforcing(audited)).isEnforced, true);
});
