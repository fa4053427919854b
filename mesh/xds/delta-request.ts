/**
 * Decodes a sidecar's xDS requests while they arrive, in bounded memory.
 *
 * Envoy never unsubscribes from a cluster that it has fetched. When it reconnects, its first
 * request names them all, which for a Prometheus can be millions. So a request may have any length,
 * and only the names of the newest generations are kept. The rest of a request has the usual limit.
 */
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { Codec, PartsDecoder } from '../../common/rpc/contract.ts';
import { defaultLimits } from '../../common/rpc/limits.ts';
import { envoy } from '../../proto/gen/envoy-mesh.js';
import { findGeneration } from './cluster-name.ts';
import type { DeltaRequest } from './delta-stream.ts';

const { DeltaDiscoveryRequest } = envoy.extract;

/** Throws INVALID_ARGUMENT for a malformed request, and RESOURCE_EXHAUSTED for one over a limit. */
export const deltaRequestCodec: Required<Codec<DeltaRequest>> = {
  encode: (request) => DeltaDiscoveryRequest.encode(request),
  decode(bytes) {
    const decoder = new RequestDecoder();
    decoder.push(bytes);
    return decoder.finish();
  },
  decodeParts: () => new RequestDecoder(),
  allowsAnyLength: true,
};

/** More than a sidecar may hold, because it can still have a connection through a freed cluster. */
export const maxNames = 100_000;

class RequestDecoder implements PartsDecoder<DeltaRequest> {
  readonly #names = new NewestNames();
  /** The complete fields other than names up to `#keptEnd`, then an incomplete one up to `#end`. */
  #buffer = Buffer.alloc(0);
  #keptEnd = 0;
  #end = 0;
  #keptFields = 0;

  get heldBytes(): number {
    return this.#buffer.length + this.#keptFields * overheadBytes + this.#names.heldBytes;
  }

  push(part: Uint8Array): void {
    const bytes = this.#append(part);
    let at = this.#keptEnd;
    for (let field = findField(bytes, at); field; field = findField(bytes, at)) {
      if (field.tag === subscribeTag)
        this.#names.add(bytes.toString('utf8', field.start, field.end));
      else {
        this.#keptEnd += bytes.copy(bytes, this.#keptEnd, at, field.end);
        this.#keptFields++;
      }
      at = field.end;
    }
    if (at > this.#keptEnd) this.#end = this.#keptEnd + bytes.copy(bytes, this.#keptEnd, at);
    if (this.#end > maxOtherBytes || this.#keptFields > maxOtherFields)
      throw new SpiffeError(
        'RESOURCE_EXHAUSTED',
        `apart from its subscriptions, a request may have at most ${maxOtherBytes} bytes and ${maxOtherFields} fields`,
      );
  }

  finish(): DeltaRequest {
    if (this.#end > this.#keptEnd) throw malformed('it ends inside a field');
    const request = DeltaDiscoveryRequest.decode(this.#buffer.subarray(0, this.#end));
    request.resource_names_subscribe = this.#names.prune();
    return request;
  }

  /** Returns the buffered bytes, which now end with `part`. */
  #append(part: Uint8Array): Buffer {
    const end = this.#end + part.length;
    if (end > this.#buffer.length) {
      const larger = Buffer.alloc(Math.max(end, Math.ceil(1.5 * this.#buffer.length)));
      this.#buffer.copy(larger, 0, 0, this.#end);
      this.#buffer = larger;
    }
    this.#buffer.set(part, this.#end);
    this.#end = end;
    return this.#buffer.subarray(0, end);
  }
}

/** Keeps `maxNames` names, by their generation. Envoy sends them in no order. */
class NewestNames {
  heldBytes = 0;
  #names: string[] = [];
  /** This generation and the older ones no longer fit. */
  #cutoff = -1;

  add(name: string): void {
    if (!/^[ -~]{0,128}$/.test(name))
      throw malformed('a name must have at most 128 printable ASCII characters');
    if (generationOf(name) <= this.#cutoff) return;
    this.#names.push(name);
    this.heldBytes += bytesOf(name);
    // The margin makes pruning rare.
    if (this.#names.length > 1.1 * maxNames) this.prune();
  }

  /** Drops the surplus names, and returns the others. */
  prune(): string[] {
    if (this.#names.length <= maxNames) return this.#names;
    const generations = Float64Array.from(this.#names, generationOf);
    const cutoff = generations.toSorted().at(-maxNames) ?? 0;
    const newer = this.#names.filter((_, at) => (generations[at] ?? 0) > cutoff);
    const oldest = this.#names.filter((_, at) => generations[at] === cutoff);
    this.#cutoff = cutoff;
    this.#names = newer.concat(oldest).slice(0, maxNames);
    this.heldBytes = this.#names.reduce((sum, name) => sum + bytesOf(name), 0);
    return this.#names;
  }
}

function generationOf(name: string): number {
  return findGeneration(name) ?? 0;
}

function bytesOf(name: string): number {
  return name.length + overheadBytes;
}

/** Returns the protobuf field at this offset, with the range of its value; undefined if it is incomplete. */
function findField(bytes: Buffer, at: number) {
  const tag = findVarint(bytes, at);
  const number = tag && findVarint(bytes, tag.end);
  if (tag === undefined || number === undefined) return undefined;
  const wireType = tag.value % 8;
  if (wireType === varintType) return { tag: tag.value, start: tag.end, end: number.end };
  if (wireType !== lengthDelimitedType) throw malformed(`no field has the wire type ${wireType}`);
  const end = number.end + number.value;
  return end > bytes.length ? undefined : { tag: tag.value, start: number.end, end };
}

function findVarint(bytes: Buffer, start: number) {
  let value = 0;
  for (let place = 0; place < maxVarintBytes; place++) {
    const byte = bytes[start + place];
    if (byte === undefined) return undefined;
    value += (byte & 0x7f) * 2 ** (7 * place);
    if (byte < 0x80) return { value, end: start + place + 1 };
  }
  throw malformed('a number is too long');
}

function malformed(rule: string): SpiffeError {
  return new SpiffeError('INVALID_ARGUMENT', `invalid DeltaDiscoveryRequest: ${rule}`);
}

const [varintType, lengthDelimitedType] = [0, 2];
const maxVarintBytes = 10;
/** `resource_names_subscribe` is field 3. */
const subscribeTag = 3 * 8 + lengthDelimitedType;
const maxOtherBytes = defaultLimits.maxMessageBytes;
const maxOtherFields = 100_000;
/** What a decoded field takes beyond its bytes, so that many tiny ones do not count as small. */
const overheadBytes = 32;
