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

// The serial number of an extension has 160 bits, the most that RFC 5280 allows:
//
//   | marker: 2 bits | random: 30 bits | the low bits of the recorded serial number: 128 bits |
const randomBits = 30;
const recordedBits = 128;
/** The 0 keeps the number positive. The 1 makes it larger than any other that Sigil issues. */
const marker = 0b01n;
const markerShift = BigInt(randomBits + recordedBits);

/** Returns a new serial number which stands for `recorded`. */
export function createExtensionSerial(recorded: string): Uint8Array {
  const random = BigInt.asUintN(randomBits, BigInt(randomBytes(4).readUInt32BE()));
  const serial = (marker << markerShift) | (random << BigInt(recordedBits)) | lowBitsOf(recorded);
  return Buffer.from(serial.toString(16), 'hex');
}

/** Returns true if a decimal serial number is the recorded one, or that of an extension of it. */
export function standsFor(presented: string, recorded: string): boolean {
  // A ban empties the recorded numbers, and that of a renewal is empty until there is one.
  if (recorded === '') return false;
  if (presented === recorded) return true;
  const isExtension = BigInt(presented) >> markerShift === marker;
  return isExtension && lowBitsOf(presented) === lowBitsOf(recorded);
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
  const isBanned = agent.serialNumber === '';
  if (isBanned) return false;
  if (agent.attestationType !== type) return false;
  const mustBeRecorded =
    isFirstUseOnly === true || tokenHash !== undefined || tokenUse !== undefined;
  if (mustBeRecorded) return false;
  if (!canReattest || !agent.canReattest) return false;
  return isSameEnrollment(agent, enrolled?.claim);
}

function isSameEnrollment(agent: Agent, claim: EnrollmentClaim | undefined): boolean {
  const { enrollment } = agent;
  if (enrollment === undefined || claim === undefined) return enrollment === claim;
  const fields = ['profile', 'version', 'cluster', 'nodeUid'] as const;
  if (fields.some((field) => enrollment[field] !== claim[field])) return false;
  const hasReplayLimit = claim.use !== undefined;
  // Only the datastore knows whether the token of another pod has enrolled another agent.
  if (hasReplayLimit) return enrollment.podUid === claim.podUid;
  return !blocksClaim(agent, claim);
}

function lowBitsOf(serialNumber: string): bigint {
  return BigInt.asUintN(recordedBits, BigInt(serialNumber));
}
