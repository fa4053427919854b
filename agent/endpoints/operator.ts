import type { Clock } from '../../common/clock/clock.ts';
import { hasCode, messageOf, SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { ServedMethod } from '../../common/rpc/contract.ts';
import { serveUnary } from '../../common/rpc/serve.ts';
import { agentOperatorService } from '../../common/rpc/services/agent-operator.ts';
import type { ExplainRequest } from '../../common/rpc/services/agent-operator.ts';
import type { IdentityView } from '../../common/spiffe/identity-view.ts';
import type { RegistrationEntry } from '../../common/spiffe/registration-entry.ts';
import { flavourOf } from '../../sds/node-metadata.ts';
import type { SdsConfig } from '../../sds/config.ts';
import type { StreamRecord } from '../../sds/registry.ts';
import type { ManagerStatus } from '../manager/manager.ts';
import { explain } from '../operator/explain.ts';
import type { OutageHorizon } from '../operator/outage-horizon.ts';
import { findSubjects, type SubjectSources, type Target } from '../operator/subjects.ts';
import type { AgentState } from '../svid/agent-state.ts';
import {
  durationOf,
  explanationMessage,
  horizonMessage,
  streamMessage,
  timestampOf,
} from './operator-messages.ts';

export interface OperatorOptions {
  readonly version: string;
  readonly clock: Clock;
  readonly sds: SdsConfig;
  readonly tokens?: { addTo(view: IdentityView): IdentityView } | undefined;
  readonly manager: {
    readonly status: ManagerStatus;
    entries(): Iterable<RegistrationEntry>;
  };
  readonly jwtSvids: { readonly size: number };
  readonly serving: {
    readonly state: AgentState;
    readonly isReady: boolean;
    reason(): SpiffeError;
  };
  readonly streams: () => readonly StreamRecord[];
  readonly horizons: () => readonly OutageHorizon[];
  readonly subjects: SubjectSources;
  readonly server: { explainPod(pod: string, signal: AbortSignal): Promise<string[]> };
}

/**
 * Implements sigil.agent.v1.Operator, the diagnostics of a running agent. Serve it only on the
 * admin socket.
 */
export function createOperatorMethods(options: OperatorOptions): readonly ServedMethod[] {
  const startedMs = options.clock.monotonic();
  return [
    serveUnary(agentOperatorService.GetStatus, () =>
      Promise.resolve(status(options, options.clock.monotonic() - startedMs)),
    ),
    serveUnary(agentOperatorService.ListSdsStreams, () =>
      Promise.resolve({ streams: options.streams().map(streamMessage) }),
    ),
    serveUnary(agentOperatorService.Explain, async (request, { signal }) => {
      const subjects = await findSubjects(targetOf(request), options.subjects, signal);
      const around = {
        entries: [...options.manager.entries()],
        rules: options.sds,
        flavour: flavourOf(undefined, options.sds),
        unready: options.serving.isReady ? '' : options.serving.reason().message,
      };
      return {
        explanations: subjects.map((subject) => {
          const view = subject.view && (options.tokens?.addTo(subject.view) ?? subject.view);
          return explanationMessage(explain({ ...subject, view }, around));
        }),
        registration: request.pod
          ? await options.server.explainPod(request.pod, signal).catch(unanswered)
          : [],
      };
    }),
  ];
}

function unanswered(error: unknown): string[] {
  return hasCode(error, 'UNIMPLEMENTED') ? [] : [`the server does not say: ${messageOf(error)}`];
}

function status(options: OperatorOptions, uptimeMs: number) {
  const { clock, horizons, jwtSvids, manager, serving, streams, subjects, version } = options;
  const { entries, lastSyncError, lastSyncMs, svids } = manager.status;
  const { state } = serving;
  const svid = state.kind === 'active' ? state.svid : undefined;
  const trouble = state.kind === 'active' ? undefined : state.error;
  return {
    version,
    state: state.kind === 'active' && lastSyncMs === undefined ? 'syncing' : state.kind,
    state_error: trouble === undefined ? '' : messageOf(trouble),
    agent_id: svid?.id ?? '',
    agent_svid_expires_at: timestampOf(svid?.notAfterMs),
    uptime: durationOf(uptimeMs),
    last_sync: timestampOf(lastSyncMs),
    sync_age: lastSyncMs === undefined ? null : durationOf(clock.now() - lastSyncMs),
    sync_error: lastSyncError === undefined ? '' : messageOf(lastSyncError),
    horizons: horizons().map(horizonMessage),
    entries,
    x509_svids: svids,
    jwt_svids: jwtSvids.size,
    callers: subjects.callers().length,
    sds_streams: streams().length,
  };
}

/** Throws INVALID_ARGUMENT unless the request has a valid target. */
function targetOf(request: ExplainRequest): Target {
  if (request.target === 'pid' && request.pid) return { kind: 'pid', pid: request.pid };
  if (request.target === 'uid') return { kind: 'uid', uid: request.uid ?? 0 };
  const [namespace = '', name = '', ...rest] = (request.pod ?? '').split('/');
  if (request.target === 'pod' && namespace !== '' && name !== '' && rest.length === 0) {
    return { kind: 'pod', namespace, name };
  }
  throw new SpiffeError(
    'INVALID_ARGUMENT',
    'target must be a pid above 0, a uid, or a pod as NAMESPACE/NAME',
  );
}
