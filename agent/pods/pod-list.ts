import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Clock } from '../../common/clock/clock.ts';
import { messageOf, SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { Logger } from '../../common/log/logger.ts';
import { isJsonObject } from '../../common/text/json-object.ts';
import { parsePod, type Pod } from './pod.ts';

/**
 * Parses the kubelet's pod lists. An item whose bytes are unchanged since the last list is not
 * parsed again, so the cost depends only on what changed: 110 pods of 100 kB take 90 ms to parse
 * but 1 ms to compare. Yields to the event loop during a long list.
 */
export class PodListReader {
  readonly #clock: Pick<Clock, 'monotonic'>;
  readonly #log: Logger;
  /** A copy of the last list, in a reused buffer. */
  #last = Buffer.alloc(0);
  /** The position of each item in that copy, by UID. */
  #known: ReadonlyMap<string, Item> = new Map();

  constructor(clock: Pick<Clock, 'monotonic'>, log: Logger) {
    this.#clock = clock;
    this.#log = log;
  }

  /**
   * Parses a pod list. `body` may be reused once it resolves. Throws UNAVAILABLE if it is not a pod
   * list.
   */
  async read(body: Buffer): Promise<readonly Pod[]> {
    return (await this.#readItems(body)) ?? this.#readWhole(body);
  }

  /**
   * Returns undefined if the body does not have the kubelet's layout, so that the caller parses it
   * whole.
   */
  async #readItems(body: Buffer): Promise<readonly Pod[] | undefined> {
    const opening = body.subarray(0, maxHeaderBytes).indexOf(itemsKey);
    if (opening === -1) return undefined;
    const known = new Map<string, Item>();
    let pausedMs = this.#clock.monotonic();
    let at = opening + itemsKey.length;
    while (body[at] === openBrace) {
      const same = this.#findSame(body, at);
      const end = same === undefined ? endOfObject(body, at) : at + same.end - same.start;
      if (end === undefined) return undefined;
      const pod = same?.pod ?? this.#parse(parseJson(body.subarray(at, end)));
      if (pod !== undefined) known.set(pod.uid, { start: at, end, pod });
      if (body[end] !== comma) return this.#finish(body, end, known);
      at = end + 1;
      if (this.#clock.monotonic() - pausedMs > sliceMs) {
        await nextTurn();
        pausedMs = this.#clock.monotonic();
      }
    }
    return this.#finish(body, at, known);
  }

  #finish(body: Buffer, at: number, known: ReadonlyMap<string, Item>): readonly Pod[] | undefined {
    if (body.toString('latin1', at).trim() !== ']}') return undefined;
    this.#keep(body, known);
    return [...known.values()].map(({ pod }) => pod);
  }

  #keep(body: Buffer, known: ReadonlyMap<string, Item>): void {
    if (body.length > this.#last.length) {
      this.#last = Buffer.allocUnsafeSlow(Math.ceil(body.length * headroom));
    }
    body.copy(this.#last);
    this.#known = known;
  }

  /**
   * Returns the previous item if its bytes are unchanged. The UID only selects which bytes to
   * compare.
   */
  #findSame(body: Buffer, at: number): Item | undefined {
    const head = body.toString('latin1', at, at + maxUidOffset);
    const uid = /"uid":"([^"\\]+)"/.exec(head)?.[1];
    const known = uid === undefined ? undefined : this.#known.get(uid);
    if (known === undefined) return undefined;
    const { start, end: knownEnd } = known;
    const end = at + knownEnd - start;
    const follows = body[end];
    const isSame =
      (follows === comma || follows === closeBracket) &&
      this.#last.compare(body, at, end, start, knownEnd) === 0;
    return isSame ? known : undefined;
  }

  #readWhole(body: Buffer): readonly Pod[] {
    const items = itemsOf(parseJson(body));
    const pods = items.flatMap((item) => this.#parse(item) ?? []);
    this.#known = new Map();
    return pods;
  }

  #parse(item: unknown): Pod | undefined {
    try {
      return parsePod(item, this.#log);
    } catch (error) {
      // One malformed item must not cost the other pods their identities.
      this.#log.warn('Skipping a malformed pod from the kubelet', { reason: messageOf(error) });
      return undefined;
    }
  }
}

/** One pod of the last list. */
interface Item {
  readonly start: number;
  readonly end: number;
  readonly pod: Pod;
}

function parseJson(body: Buffer): unknown {
  try {
    return JSON.parse(body.toString());
  } catch {
    // Drop the parser's message, which quotes a body that may be long and contain pods'
    // environment.
    throw new SpiffeError('UNAVAILABLE', 'unable to parse kubelet response');
  }
}

function itemsOf(parsed: unknown): readonly unknown[] {
  if (!isJsonObject(parsed)) {
    throw new SpiffeError('UNAVAILABLE', 'invalid kubelet response: expected an object');
  }
  const { items } = parsed;
  if (items === null) return [];
  if (!Array.isArray(items)) {
    throw new SpiffeError('UNAVAILABLE', 'invalid kubelet response: expected an items array');
  }
  return items;
}

/** Returns the end of the object that opens at `at`, or undefined if it is unterminated. */
function endOfObject(body: Buffer, at: number): number | undefined {
  let depth = 0;
  for (let index = at; index < body.length; index++) {
    const byte = body[index];
    if (byte === quote) {
      index = endOfString(body, index);
      if (index === -1) return undefined;
    } else if (byte === openBrace) depth++;
    else if (byte === closeBrace && --depth === 0) return index + 1;
  }
  return undefined;
}

/** Returns the index of the closing quote, or -1. */
function endOfString(body: Buffer, opening: number): number {
  for (let end = body.indexOf(quote, opening + 1); end !== -1; end = body.indexOf(quote, end + 1)) {
    let backslashes = 0;
    while (body[end - 1 - backslashes] === backslash) backslashes++;
    if (backslashes % 2 === 0) return end;
  }
  return -1;
}

const itemsKey = Buffer.from('"items":[');
/** The growth factor of the copy's buffer, so that each new pod does not force a reallocation. */
const headroom = 1.25;
const maxHeaderBytes = 512;
/** A pod's UID follows its name and namespace, of at most 253 and 63 characters. */
const maxUidOffset = 1024;
const sliceMs = 5;
const quote = 0x22;
const comma = 0x2c;
const backslash = 0x5c;
const closeBracket = 0x5d;
const openBrace = 0x7b;
const closeBrace = 0x7d;
