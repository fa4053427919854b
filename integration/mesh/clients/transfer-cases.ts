/** Describes and generates the transfers of http-transfers.test.ts. */
import { seededRandom } from '../../../testkit/random.ts';

/** How one end reads or writes a body. */
export interface Pace {
  /** It pauses once, after this many bytes. */
  readonly pauseAfterBytes?: number;
  readonly pauseMs?: number;
  /** It waits this long after each 32 KiB. */
  readonly stepMs?: number;
}

export interface Body {
  readonly bytes: number;
  /** By `Content-Length`, by chunks or HTTP/2's frames, or for a response by closing. */
  readonly framing: 'length' | 'chunks' | 'close';
  readonly writer?: Pace;
  readonly reader?: Pace;
}

export interface Transfer {
  readonly version: '1.0' | '1.1' | '2' | 'gRPC';
  /** Which end sends `Connection: close`. */
  readonly closedBy?: 'client' | 'server';
  readonly request: Body;
  readonly response: Body;
  /** The server answers before it reads, and the client reads only after it has written. */
  readonly isEarly?: boolean;
  /** The server drops the connection in the middle of its response. */
  readonly isBrokenOff?: boolean;
}

export const noBody: Body = { bytes: 0, framing: 'length' };

export function randomTransfers(seed: number, count: number): Transfer[] {
  const random = seededRandom(seed);
  const pick = <const T>(...choices: T[]) => choices[random(choices.length)] as T;
  const randomBody = (...framings: Body['framing'][]): Body => {
    const bytes = random(pick(1, 100, 70_000, 1_000_000, 3_000_000));
    const pause = () => ({ pauseAfterBytes: random(bytes + 1), pauseMs: 1_500 + random(1_500) });
    const pace = () => pick<Pace>({}, { stepMs: 1 + random(40) }, pause());
    return { bytes, framing: pick(...framings), writer: pace(), reader: pace() };
  };
  return Array.from({ length: count }, (): Transfer => {
    const version = pick('1.0', '1.1', '1.1', '2', 'gRPC');
    if (version === '1.0')
      return { version, request: randomBody('length'), response: randomBody('length', 'close') };
    const request = randomBody('length', 'chunks');
    if (version !== '1.1') return { version, request, response: randomBody('length', 'chunks') };
    const closedBy = pick(undefined, 'client', 'server');
    const response = randomBody('length', 'chunks', 'close');
    return { version, request, response, ...(closedBy && { closedBy }) };
  });
}

/**
 * Returns downloads of many sizes whose reader pauses at once. The end of some of them then waits
 * in a sidecar that has begun to close the connection.
 */
export function pausedDownloads(pauseMs: number): Transfer[] {
  const kinds: Pick<Transfer, 'version' | 'closedBy'>[] = [
    { version: '1.1', closedBy: 'client' },
    { version: '1.1', closedBy: 'server' },
    { version: '1.0' },
    { version: '2' },
  ];
  const reader = { pauseAfterBytes: 0, pauseMs };
  return kinds.flatMap((kind) =>
    Array.from({ length: 16 }, (_, index) => ({
      ...kind,
      request: noBody,
      response: { bytes: (index + 1) * 100_000, framing: 'length', reader },
    })),
  );
}
