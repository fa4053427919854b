import { classifyNack } from './nack.ts';
import type { SotwEvent, SotwResponse, SotwState } from './sotw-model.ts';
import {
  closeErrorFor,
  dueNow,
  earliest,
  noteDropped,
  updateAllStatuses,
  setVersion,
  watchStall,
  withWildcardNames,
  withSubscription,
  type Decision,
  type StepContext,
  type Note,
  type StreamPolicy,
} from './stream-policy.ts';
import {
  acknowledge,
  markSent,
  newSubscription,
  refuse,
  type Sendable,
  type Subscription,
} from './subscription.ts';

/**
 * Decides what a state-of-the-world stream does next. It is pure: the driver owns sockets, time and
 * logs.
 */
export function stepSotw(
  state: SotwState,
  event: SotwEvent,
  context: StepContext,
  policy: StreamPolicy,
): [SotwState, Decision<SotwResponse>] {
  const notes: Note[] = [];
  const applied = watchStall(
    applyEvent(state, event, context, policy, notes),
    context,
    policy,
    notes,
  );
  const refreshed =
    event.kind === 'taken' ? applied : refreshSubscriptions(applied, context, notes);
  const close = closeErrorFor(refreshed.subscriptions, notes, policy);
  if (close !== undefined) return [refreshed, { close, notes }];
  const [next, send] = flush(refreshed, context, policy);
  return [next, send === undefined ? { notes } : { send, notes }];
}

/** Returns when the stream next needs a `tick`, or undefined if it needs none. */
export function sotwWakeMs(
  state: SotwState,
  context: StepContext,
  policy: StreamPolicy,
): number | undefined {
  const times = [context.certificatesNotBeforeMs];
  if (state.inFlight !== undefined) times.push(state.inFlight.sentAtMs + policy.ackWaitMs);
  if (state.unackedSinceMs !== undefined) {
    times.push(state.unackedSinceMs + policy.stallAfterMs);
  }
  return earliest(times, context.monotonicMs);
}

function applyEvent(
  state: SotwState,
  event: SotwEvent,
  context: StepContext,
  policy: StreamPolicy,
  notes: Note[],
): SotwState {
  switch (event.kind) {
    case 'request':
      return applyRequest(state, event, context, policy, notes);
    case 'blame': {
      const sub = state.subscriptions.get(event.name);
      if (sub === undefined) return state;
      return withSubscription(state, refuse(sub, event.content));
    }
    case 'taken':
      return { ...state, writing: false };
    case 'view':
    case 'tick':
      return state;
  }
}

function applyRequest(
  state: SotwState,
  event: Extract<SotwEvent, { kind: 'request' }>,
  context: StepContext,
  policy: StreamPolicy,
  notes: Note[],
): SotwState {
  // As in SPIRE and the protocol: a request with a stale nonce is ignored entirely.
  if (state.lastNonce !== undefined && event.nonce !== state.lastNonce) {
    notes.push({ kind: 'stale' });
    return state;
  }
  const answered = applyAckOrNack(state, event, notes);
  const next = watchNames(answered, event.names, context, policy, notes);
  if (!state.hasRequest) notes.push({ kind: 'first' });
  else if (next.subscriptions !== answered.subscriptions) notes.push({ kind: 'change' });
  return next;
}

function applyAckOrNack(
  state: SotwState,
  { refusal, versionInfo = '' }: Extract<SotwEvent, { kind: 'request' }>,
  notes: Note[],
): SotwState {
  const { inFlight } = state;
  if (inFlight === undefined) return state;
  const subscriptions = new Map(state.subscriptions);
  const update = (item: Sendable, change: (sub: Subscription) => Subscription) => {
    const sub = subscriptions.get(item.resource.name);
    if (sub !== undefined) subscriptions.set(sub.name, change(sub));
  };
  if (refusal === undefined) {
    // An ACK is recognized only by the absence of error_detail, because clients may omit
    // version_info.
    for (const item of inFlight.items) update(item, (sub) => acknowledge(sub, item.version));
    notes.push({ kind: 'ack', sentAtMs: inFlight.sentAtMs });
    if (versionInfo !== '' && versionInfo !== inFlight.versionInfo) {
      notes.push({ kind: 'other_version', sent: inFlight.versionInfo, held: versionInfo });
    }
  } else {
    const nack = classifyNack(refusal);
    const blamed = inFlight.items.filter(
      ({ resource }) => nack.culprit === 'sent' || nack.culprit === resource.kind,
    );
    for (const item of blamed) update(item, (sub) => refuse(sub, item.resource.version));
    const resources = inFlight.items.map(({ resource }) => resource);
    notes.push({ kind: 'nack', refusal: nack, resources, elsewhere: blamed.length === 0 });
  }
  if (state.stalled) notes.push({ kind: 'resumed' });
  return {
    ...state,
    subscriptions,
    inFlight: undefined,
    unackedSinceMs: undefined,
    stalled: false,
  };
}

function watchNames(
  state: SotwState,
  names: readonly string[],
  context: StepContext,
  policy: StreamPolicy,
  notes: Note[],
): SotwState {
  const named = new Set(names.filter((name) => name !== '*'));
  const everNamed = state.everNamed || names.length > 0;
  const emptyMeansAll = !state.everNamed || policy.legacyEmptyList;
  const wildcard = names.length === 0 ? emptyMeansAll : names.includes('*');
  const subscriptions = new Map<string, Subscription>();
  for (const sub of state.subscriptions.values()) {
    if (named.has(sub.name)) {
      // A newly requested name is answered even if the wildcard sent it.
      subscriptions.set(
        sub.name,
        sub.explicit ? sub : { ...sub, explicit: true, needsResponse: true },
      );
    } else if (wildcard && !sub.explicit) subscriptions.set(sub.name, sub);
    else if (wildcard && context.offer?.everything().includes(sub.name) === true) {
      subscriptions.set(sub.name, { ...sub, explicit: false });
    } else noteDropped(sub, notes);
  }
  for (const name of named) {
    if (!subscriptions.has(name)) {
      subscriptions.set(name, newSubscription(name, true, context.monotonicMs));
    }
  }
  const same =
    subscriptions.size === state.subscriptions.size &&
    [...subscriptions].every(([name, sub]) => state.subscriptions.get(name) === sub);
  return {
    ...state,
    subscriptions: same ? state.subscriptions : subscriptions,
    hasRequest: true,
    wildcard,
    everNamed,
  };
}

function refreshSubscriptions(state: SotwState, context: StepContext, notes: Note[]): SotwState {
  if (context.offer === undefined || !state.hasRequest) return state;
  const known = state.wildcard
    ? withWildcardNames(state.subscriptions, context.offer, context.monotonicMs)
    : state.subscriptions;
  const subscriptions = updateAllStatuses(known, context, notes);
  return subscriptions === state.subscriptions ? state : { ...state, subscriptions };
}

function flush(
  state: SotwState,
  context: StepContext,
  policy: StreamPolicy,
): [SotwState, SotwResponse | undefined] {
  const { inFlight } = state;
  if (state.writing || state.stalled || !context.hasCapacity) return [state, undefined];
  if (inFlight !== undefined && context.monotonicMs < inFlight.sentAtMs + policy.ackWaitMs) {
    return [state, undefined];
  }
  const items = dueItems(state, context, policy);
  if (items.length === 0) return [state, undefined];
  const subscriptions = new Map(state.subscriptions);
  for (const item of items) {
    const sub = subscriptions.get(item.resource.name);
    if (sub !== undefined) subscriptions.set(sub.name, markSent(sub, item, context.monotonicMs));
  }
  const responses = state.responses + 1;
  const nonce = `${policy.nonceTag}-${responses}`;
  const versionInfo = setVersion(subscriptions.values());
  const next: SotwState = {
    ...state,
    subscriptions,
    responses,
    lastNonce: nonce,
    inFlight: { nonce, versionInfo, items, sentAtMs: context.monotonicMs },
    unackedSinceMs: state.unackedSinceMs ?? context.monotonicMs,
    writing: true,
  };
  return [next, { nonce, versionInfo, items }];
}

/**
 * Returns the secrets that are due: bundles before certificates, otherwise in the requested order.
 */
function dueItems(
  state: SotwState,
  context: StepContext,
  policy: StreamPolicy,
): readonly Sendable[] {
  const due = new Map<string, Sendable>();
  for (const sub of state.subscriptions.values()) {
    const item = dueNow(sub, context);
    if (item !== undefined) due.set(sub.name, item);
  }
  if (due.size > 0 && policy.fullState) {
    for (const { name, sent, refused } of state.subscriptions.values()) {
      if (due.has(name) || sent === undefined) continue;
      if (!refused.includes(sent.resource.version) && sent.resource.notAfterMs > context.nowMs) {
        due.set(name, sent);
      }
    }
  }
  const items = [...due.values()];
  return [
    ...items.filter(({ resource }) => resource.kind === 'bundle'),
    ...items.filter(({ resource }) => resource.kind !== 'bundle'),
  ];
}
