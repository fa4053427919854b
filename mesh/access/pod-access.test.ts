import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PodAccess } from './pod-access.ts';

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
