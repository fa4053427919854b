// An extension is an agent's X509-SVID that the server signs while it cannot record one. Its serial number ends in
// the low 128 bits of a recorded serial number, so every server accepts it exactly as long as that number: a ban, an
// eviction or the next recorded SVID ends it. Nothing is kept in memory or written later that could undo those.
import { randomBytes } from 'node:crypto';
import type { Agent } from '../datastore/datastore.ts';
import type { EnrollmentClaim } from '../datastore/enrollment-profile.ts';
import { blocksClaim } from '../datastore/node-claims.ts';
import type { NodeAttestation } from './node-attestor.ts';

/** One of the two X509-SVIDs in an agent's record. */
export type RecordedSvid = Pick<Agent, 'serialNumber' | 'expiresAtMs'>;

/** Returns a new serial number of 20 bytes, the most that RFC 5280 allows, which stands for `recorded`. */
export function createExtensionSerial(recorded: string): Uint8Array {
  const head = randomBytes(4);
  head.writeUInt8(0x40 | (head.readUInt8() & 0x3f));
  const tail = lowBitsOf(recorded).toString(16).padStart(32, '0');
  return Buffer.concat([head, Buffer.from(tail, 'hex')]);
}

/** Returns true if a decimal serial number is the recorded one, or that of an extension of it. */
export function standsFor(presented: string, recorded: string): boolean {
  if (recorded === '') return false;
  if (presented === recorded) return true;
  return BigInt(presented) >> 158n === 1n && lowBitsOf(presented) === lowBitsOf(recorded);
}

/** Returns the active or the renewed SVID of the record, whichever the presented serial number stands for. */
export function findRecordedSvid(agent: Agent, presented: string): RecordedSvid | undefined {
  if (standsFor(presented, agent.serialNumber)) return agent;
  if (!standsFor(presented, agent.newSerialNumber)) return undefined;
  return { serialNumber: agent.newSerialNumber, expiresAtMs: agent.newExpiresAtMs };
}

/** Returns true if a verified attestation repeats that of a known agent, and uses up nothing that must be recorded. */
export function isRepetition(agent: Agent, type: string, attestation: NodeAttestation): boolean {
  const { canReattest, enrolled, isFirstUseOnly, tokenHash, tokenUse } = attestation;
  if (agent.serialNumber === '' || agent.attestationType !== type) return false;
  if (isFirstUseOnly === true || tokenHash !== undefined || tokenUse !== undefined) return false;
  return canReattest && agent.canReattest && isSameEnrollment(agent, enrolled?.claim);
}

function isSameEnrollment(agent: Agent, claim: EnrollmentClaim | undefined): boolean {
  const { enrollment } = agent;
  if (enrollment === undefined || claim === undefined) return enrollment === claim;
  const fields = ['profile', 'version', 'cluster', 'nodeUid'] as const;
  if (fields.some((field) => enrollment[field] !== claim[field])) return false;
  // Only the datastore knows whether the token of another pod has enrolled another agent.
  return claim.use === undefined ? !blocksClaim(agent, claim) : enrollment.podUid === claim.podUid;
}

function lowBitsOf(serialNumber: string): bigint {
  return BigInt.asUintN(128, BigInt(serialNumber));
}
