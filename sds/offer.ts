import type { IdentityView } from '../common/spiffe/identity-view.ts';
import type { Flavour } from './config.ts';
import { everyName, resolveName, type NameRules, type Unavailable } from './resource-names.ts';
import type { SecretStore, ServedResource } from './secrets.ts';

/** The secret for a name, or the reason why there is none. A token has both, because it may be empty. */
export type Answer =
  | { readonly kind: 'resource'; readonly resource: ServedResource; readonly reason?: string }
  | Unavailable;

/** The secrets that one view provides to an Envoy of one flavour. */
export interface Offer {
  /** Returns the same object for the same name, so answers can be compared by identity. */
  find(name: string): Answer;
  /** Returns the canonical names of all servable secrets, bundles first. */
  everything(): readonly string[];
}

/** Resolves and encodes secrets on demand, and caches them. Streams with the same view share it. */
class ViewOffer implements Offer {
  readonly #view: IdentityView;
  readonly #rules: NameRules;
  readonly #flavour: Flavour;
  readonly #store: SecretStore;
  readonly #answers = new Map<string, Answer>();
  #everything: readonly string[] | undefined;

  constructor(view: IdentityView, rules: NameRules, flavour: Flavour, store: SecretStore) {
    this.#view = view;
    this.#rules = rules;
    this.#flavour = flavour;
    this.#store = store;
  }

  find(name: string): Answer {
    const known = this.#answers.get(name);
    if (known !== undefined) return known;
    const answer = this.#answer(name);
    // Callers choose the names, and any name of a token is served, so the cache of those and of unserved names is bounded.
    const isBounded = answer.kind === 'resource' && answer.resource.kind !== 'token';
    if (isBounded || this.#answers.size < maxCachedAnswers) {
      this.#answers.set(name, answer);
    }
    return answer;
  }

  everything(): readonly string[] {
    this.#everything ??= everyName(this.#view, this.#rules).filter(
      (name) => this.find(name).kind === 'resource',
    );
    return this.#everything;
  }

  #answer(name: string): Answer {
    const target = resolveName(name, this.#view, this.#rules, this.#flavour);
    if (target.kind === 'token')
      return { kind: 'resource', resource: this.#store.token(name, target), reason: target.reason };
    if (target.kind !== 'certificate' && target.kind !== 'bundles') return target;
    const resource =
      target.kind === 'certificate'
        ? this.#store.certificate(name, target.identity.svid)
        : this.#store.validationContext(name, target.bundles, target.flavour);
    if (resource === undefined) return { kind: 'waiting', reason: 'the secret would be empty' };
    return { kind: 'resource', resource };
  }
}

/** Caches one offer per view and flavour until the view is garbage collected. */
export class OfferCache {
  readonly #rules: NameRules;
  readonly #store: SecretStore;
  readonly #offers = new WeakMap<IdentityView, Map<Flavour, ViewOffer>>();

  constructor(rules: NameRules, store: SecretStore) {
    this.#rules = rules;
    this.#store = store;
  }

  offer(view: IdentityView, flavour: Flavour, tokenDestination?: string): Offer {
    // The caller chooses the destination, so such an offer is not kept. The store still shares its secrets.
    if (tokenDestination !== undefined)
      return new ViewOffer(view, { ...this.#rules, tokenDestination }, flavour, this.#store);
    let byFlavour = this.#offers.get(view);
    if (byFlavour === undefined)
      this.#offers.set(view, (byFlavour = new Map<Flavour, ViewOffer>()));
    let offer = byFlavour.get(flavour);
    if (offer === undefined) {
      offer = new ViewOffer(view, this.#rules, flavour, this.#store);
      byFlavour.set(flavour, offer);
    }
    return offer;
  }
}

const maxCachedAnswers = 4096;
