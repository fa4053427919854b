import { isDeepStrictEqual } from 'node:util';
import type { KubeObject } from '../../../common/kube/kube-object.ts';
import type { Pod } from '../model/facts.ts';
import { policyName } from '../policy/policy-set.ts';
import type { Policy } from '../policy/resolve-policy.ts';
import type { ReportInput } from '../report/report-input.ts';
import { selecting } from './selecting.ts';

type Mesh = Pick<ReportInput, 'objects' | 'policies'>;

/**
 * Remembers which MeshPolicies of one namespace have the right status, so that it is not computed
 * again. A status depends on its policy, on the pods that the policy selects, and on the other
 * policies of those pods. After any other change, discard the whole instance.
 */
export class CurrentStatuses {
  readonly #mesh: Mesh;
  readonly #namespace: string;
  /** By name: the version of the object whose status was right. */
  readonly #verified = new Map<string, KubeObject | undefined>();
  /** The policies under which those statuses are right. */
  #policies: readonly Policy[] = [];

  constructor(mesh: Mesh, namespace: string) {
    this.#mesh = mesh;
    this.#namespace = namespace;
  }

  has(name: string): boolean {
    this.#followPolicies();
    return this.#verified.get(name) === this.#mesh.policies.findObject(this.#namespace, name);
  }

  add(name: string): void {
    this.#followPolicies();
    this.#verified.set(name, this.#mesh.policies.findObject(this.#namespace, name));
  }

  forgetPoliciesOf(pod: Pod): void {
    for (const { name } of selecting(this.#policies, pod.labels)) this.#verified.delete(name);
  }

  #followPolicies(): void {
    const { objects, policies } = this.#mesh;
    const before = this.#policies;
    const after = policies.of(this.#namespace);
    if (before === after) return;
    this.#policies = after;

    let podCount = 0;
    for (const changed of [...missingFrom(after, before), ...missingFrom(before, after)]) {
      if (this.#verified.size === 0) return;
      this.#verified.delete(changed.name);
      const pods = objects.podsMatching(this.#namespace, changed.selector);
      podCount += pods.length;
      if (podCount > maxFollowedPods) this.#verified.clear();
      else for (const pod of pods) this.forgetPoliciesOf(pod);
    }
  }
}

/** Returns the `policies` that `list` lacks, or has in another form. */
function missingFrom(list: readonly Policy[], policies: readonly Policy[]): Policy[] {
  const byName = new Map(list.map((policy) => [policyName(policy, ''), policy]));
  return policies.filter(
    (policy) => !isDeepStrictEqual(policy, byName.get(policyName(policy, ''))),
  );
}

/** Following a change does not yield to the event loop, while computing all statuses does. */
const maxFollowedPods = 500;
