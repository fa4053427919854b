/** Chooses the ports of a suggested rule. A port that the kernel picked differs at the next start. */
import type { Connection } from '../report/connection-log.ts';

export interface SuggestedPorts {
  readonly ports: readonly (number | string)[];
  readonly warning: string | undefined;
}

/**
 * Returns the ports for the `lacking` calls of one caller. `all` are all its calls to the workload,
 * and `declared` the ports that the workload's pods and Services name.
 */
export function suggestPorts(
  lacking: readonly Connection[],
  all: readonly Connection[],
  declared: ReadonlySet<number>,
): SuggestedPorts {
  const mayBeRandom = (port: number) => isEphemeral(port) && !declared.has(port);
  const ports = portsOf(lacking);
  const doubtful = ports.filter(mayBeRandom);
  if (doubtful.length === 0) return { ports, warning: undefined };
  if (portsOf(all).filter(mayBeRandom).length < minRandomPorts)
    return {
      ports,
      warning: `WARNING: cannot tell whether port ${doubtful.join(' or ')} is random, and changes at the next start. Set a fixed port in the application and declare it, or allow "${firstEphemeral}-${lastEphemeral}".`,
    };
  return {
    ports: [...ports.filter((port) => !mayBeRandom(port)), ...rangesAround(declared)],
    warning:
      'WARNING: these callers used random ports, so the rule allows the range from which Linux picks them. Set fixed ports in the application to narrow it.',
  };
}

export function portsOf(calls: readonly Connection[]): number[] {
  return [...new Set(calls.map(({ port }) => port))].sort((a, b) => a - b);
}

/** Returns the ephemeral ports without the declared ones, which have callers of their own. */
function rangesAround(declared: ReadonlySet<number>): (number | string)[] {
  const holes = [...declared].filter(isEphemeral).sort((a, b) => a - b);
  return [firstEphemeral - 1, ...holes].flatMap((hole, index) => {
    const [first, last] = [hole + 1, (holes[index] ?? lastEphemeral + 1) - 1];
    if (first > last) return [];
    return first === last ? first : `${first}-${last}`;
  });
}

function isEphemeral(port: number): boolean {
  return port >= firstEphemeral && port <= lastEphemeral;
}

/** The default of `net.ipv4.ip_local_port_range`, from which a listener on port 0 gets its port. */
const [firstEphemeral, lastEphemeral] = [32_768, 60_999];
const minRandomPorts = 3;
