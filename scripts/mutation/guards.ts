// Lists the guards: the files in which a decision about security is made.

/** Files that share their tests, and so one run of Stryker. */
export interface GuardGroup {
  readonly files: readonly string[];
  /** These run once for each mutant that they reach, so name only one or two fast files. */
  readonly tests: readonly string[];
}

/**
 * Returns the groups for targets of the form FILE or FILE:FROM-TO, or all groups if there is no
 * target. Throws for a file that is not listed.
 */
export function selectGuards(targets: readonly string[]): GuardGroup[] {
  const groups = Object.values(guardsByQuestion).flat();
  if (targets.length === 0) return groups;
  const targetsByGroup = Map.groupBy(targets, (target) => {
    const path = target.replace(/:\d+-\d+$/, '');
    const group = groups.find(({ files }) => files.includes(path));
    if (group !== undefined) return group;
    throw new Error(`${target} must be FILE or FILE:FROM-TO of scripts/mutation/guards.ts`);
  });
  return [...targetsByGroup].map(([{ tests }, files]) => ({ files, tests }));
}

const guardsByQuestion: Readonly<Record<string, readonly GuardGroup[]>> = {
  'who gets an identity': [
    {
      files: ['server/attestation/attestation.ts', 'server/attestation/agents.ts'],
      tests: ['server/attestation/attestation.test.ts', 'server/attestation/extensions.test.ts'],
    },
    {
      files: ['server/attestation/extension-rules.ts', 'server/attestation/extensions.ts'],
      tests: ['server/attestation/extensions.test.ts'],
    },
    {
      files: ['server/enrollment/checks.ts', 'server/enrollment/credential-binding.ts'],
      tests: ['server/enrollment/checks.test.ts', 'server/enrollment/credential-binding.test.ts'],
    },
    {
      files: ['server/enrollment/tokens/bootstrap-tokens.ts'],
      tests: ['server/enrollment/tokens/bootstrap-tokens.test.ts'],
    },
    {
      files: ['server/fleet/node-tokens.ts', 'server/fleet/node-binding.ts'],
      tests: ['server/fleet/node-tokens.test.ts'],
    },
    {
      files: ['server/entries/authorized-entries.ts'],
      tests: ['server/entries/authorized-entries.test.ts'],
    },
  ],
  'who may call': [
    {
      files: ['server/authorization/authorizer.ts'],
      tests: ['server/authorization/authorizer.test.ts'],
    },
    {
      files: ['server/endpoints/client-verifier.ts'],
      tests: ['server/endpoints/endpoints.test.ts'],
    },
    {
      files: ['mesh/access/pod-access.ts'],
      tests: ['mesh/access/pod-access.test.ts'],
    },
    {
      files: ['mesh/policy/rule-match.ts', 'mesh/policy/decision.ts', 'mesh/policy/networks.ts'],
      tests: ['mesh/policy/rule-match.test.ts', 'mesh/policy/networks.test.ts'],
    },
    {
      files: ['mesh/policy/grants.ts'],
      tests: ['mesh/policy/grants.test.ts'],
    },
    {
      files: ['server/mesh/policy/caller-index.ts'],
      tests: ['server/mesh/policy/caller-index.test.ts', 'server/mesh/policy/policies.test.ts'],
    },
    {
      files: ['common/spiffe/id-pattern.ts'],
      tests: ['common/spiffe/id-pattern.test.ts'],
    },
  ],
  'who may read': [
    {
      files: ['server/api/mesh/namespace-answers.ts'],
      tests: ['server/api/mesh/namespace-answers.test.ts'],
    },
    {
      files: ['server/console/review-viewer.ts'],
      tests: ['server/console/review-viewer.test.ts'],
    },
    {
      files: ['server/console/web/login/authenticator.ts', 'server/console/web/login/sessions.ts'],
      tests: ['server/console/web/login/authenticator.test.ts', 'server/console/console.test.ts'],
    },
    {
      files: ['agent/endpoints/security-header.ts', 'agent/endpoints/visible-callers.ts'],
      tests: ['agent/endpoints/security-header.test.ts', 'agent/endpoints/visible-callers.test.ts'],
    },
  ],
  'which state or root is kept': [
    {
      files: [
        'server/state/choose-copy.ts',
        'server/state/secret-pair.ts',
        'server/state/state-copy.ts',
      ],
      tests: ['server/state/secret-pair.test.ts', 'server/state/state-copy.test.ts'],
    },
    {
      files: ['server/state/stored-keys.ts'],
      tests: ['server/state/stored-keys.test.ts'],
    },
    {
      files: ['server/backup/undone.ts'],
      tests: ['server/backup/undone.test.ts'],
    },
    {
      files: ['server/ca/slot-keys.ts'],
      tests: ['server/ca/slot-keys.test.ts'],
    },
    {
      files: ['server/wiring/root-guard.ts', 'server/publication/published-root.ts'],
      tests: ['server/wiring/root-guard.test.ts', 'server/publication/published-root.test.ts'],
    },
  ],
};
