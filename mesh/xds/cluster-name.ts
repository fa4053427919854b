/**
 * Parses the names of destinations' clusters, which the sidecar composes for each call; see
 * `destinationsFilter`. A prefetched cluster is named `ADDRESS:PORT`, a pool `ADDRESS:PORT/pool`,
 * and a fetched cluster `ADDRESS:PORT/GENERATION`.
 */
import { bareHost } from '../../common/text/host-port.ts';

export interface Target {
  /** The name of its cluster. */
  readonly name: string;
  readonly address: string;
  readonly port: number;
}

export function findTarget(name: string): Target | undefined {
  const [, host, port] =
    /^([\d.]{7,15}|\[[\da-f:.]{2,45}\]):(\d{1,5})(?:\/\d{1,9}|\/pool)?$/.exec(name) ?? [];
  return host === undefined ? undefined : { name, address: bareHost(host), port: Number(port) };
}

/** Returns undefined unless the name is that of a fetched cluster. */
export function findGeneration(name: string): number | undefined {
  const [, digits] = /\/(\d{1,9})$/.exec(name) ?? [];
  return digits === undefined ? undefined : Number(digits);
}
