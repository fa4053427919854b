import type { spire } from '../../../proto/gen/spire-api.js';
import type { Clock } from '../../../common/clock/clock.ts';
import { SpiffeError } from '../../../common/errors/spiffe-error.ts';
import type { Peer, ServerStream } from '../../../common/rpc/contract.ts';
import type { AuditLog } from '../../authorization/audit.ts';
import type { Attested, AttestationRequest } from '../../attestation/attestation.ts';
import type { Challenge, NodeAddress } from '../../attestation/node-attestor.ts';
import { EnrollmentRefusal } from '../../attestation/enrollment-refusal.ts';
import { x509SvidMessage } from '../../messages/svids.ts';

type Request = spire.api.server.agent.v1.AttestAgentRequest;
type Response = spire.api.server.agent.v1.AttestAgentResponse;

export interface Attestor {
  attest(request: AttestationRequest, challenge: Challenge, signal: AbortSignal): Promise<Attested>;
}

/** The stream needs no authentication, so an idle client must not hold it open forever. */
const timeoutMs = 60_000;

/**
 * Handles the AttestAgent stream: parameters, any number of challenges and responses, then the
 * result. Throws DEADLINE_EXCEEDED when the exchange takes more than a minute.
 */
export async function attestAgent(
  stream: ServerStream<Request, Response>,
  attestation: Attestor,
  audit: AuditLog,
  clock: Pick<Clock, 'after'>,
): Promise<void> {
  const timeout = Promise.withResolvers<never>();
  const cancel = clock.after(timeoutMs, () =>
    timeout.reject(new SpiffeError('DEADLINE_EXCEEDED', 'attestation took too long')),
  );
  try {
    await Promise.race([exchange(stream, attestation, audit), timeout.promise]);
  } finally {
    cancel();
  }
}

async function exchange(
  stream: ServerStream<Request, Response>,
  attestation: Attestor,
  audit: AuditLog,
): Promise<void> {
  const messages = stream.messages[Symbol.asyncIterator]();
  const first = await messages.next();
  if (first.done === true) throw invalid('failed to receive request from stream: EOF');
  const request = { ...requestOf(first.value), ...addressOf(stream.peer) };
  audit.add(stream, { attestor: request.type });
  const challenge: Challenge = async (bytes) => {
    // The field must be set even when the challenge is empty.
    await stream.send({ challenge: bytes });
    const next = await messages.next();
    if (next.done === true) throw invalid('failed to receive challenge from agent: EOF');
    return Uint8Array.from(next.value.challenge_response ?? []);
  };
  const attested = await attestation
    .attest(request, challenge, stream.signal)
    .catch((error: unknown) => {
      // The reason goes to the audit log only; the agent gets the generic message.
      if (error instanceof EnrollmentRefusal) audit.add(stream, error.fields);
      throw error;
    });
  const { svid, reattestable } = attested;
  audit.add(stream, { agent_id: svid.spiffeId, ...attested.audit });
  if (svid.isExtension) audit.add(stream, { decision: 'extended' });
  await stream.send({ result: { svid: x509SvidMessage(svid), reattestable } });
}

function addressOf(peer: Peer): NodeAddress {
  return peer.kind === 'remote' ? { address: peer.address } : {};
}

/**
 * Validates the first message and copies its byte fields, which are views of the receive buffer.
 */
function requestOf({ params }: Request): AttestationRequest {
  if (params === null) throw malformed('missing params');
  const { data, params: svidParams } = params;
  if (data === null) throw malformed('missing attestation data');
  if (svidParams === null) throw malformed('missing X509-SVID parameters');
  if (svidParams.csr.length === 0) throw malformed('missing CSR');
  if (data.type === '') throw malformed('missing attestation data type');
  if (data.payload.length === 0) throw malformed('missing attestation data payload');
  return {
    type: data.type,
    payload: Uint8Array.from(data.payload),
    csrDer: Uint8Array.from(svidParams.csr),
  };
}

function malformed(what: string): SpiffeError {
  return invalid(`malformed param: ${what}`);
}

function invalid(message: string): SpiffeError {
  return new SpiffeError('INVALID_ARGUMENT', message);
}
