import type { Clock } from '../clock/clock.ts';

/** What a check of a plugin's surroundings found. */
export interface Finding {
  /** What was looked at, such as `k8s_psat, cluster "main"`; findings with the same one belong together. */
  readonly about: string;
  /** A warning is worth a look; what is missing keeps the plugin from working. */
  readonly outcome: 'ok' | 'warning' | 'missing';
  /** What is there or not, such as `get nodes`. */
  readonly what: string;
  /** Empty when all is well. */
  readonly detail: string;
  /** What to do about it; empty when all is well. */
  readonly fix: string;
}

/** What one may do to one kind of Kubernetes object. */
export interface Right {
  readonly verb: string;
  /** Empty for the core group. */
  readonly group: string;
  readonly resource: string;
  /** Empty for all namespaces, and for what is in none. */
  readonly namespace?: string;
  /** Empty for all objects. */
  readonly name?: string;
}

/** A right that is needed, and what for. */
export interface NeededRight extends Right {
  readonly why: string;
  /** The right to some objects by name will do: who asks does not know their names. */
  readonly someByName?: boolean;
}

/** What a check may use. */
export interface CheckHost {
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Where procfs is mounted. */
  readonly procPath: string;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** By cluster: what other parts of the program do with the plugin's credentials. */
  readonly otherRights?: ReadonlyMap<string, readonly NeededRight[]>;
  /** What other parts of the program look at with them. */
  readonly otherChecks?: (cluster: string, api: ClusterReader) => Promise<readonly Finding[]>;
}

export interface ClusterReader {
  get(path: string, signal: AbortSignal): Promise<unknown>;
}

/** Findings about one thing. */
export function findingsAbout(about: string) {
  return {
    ok: (what: string): Finding => ({ about, outcome: 'ok', what, detail: '', fix: '' }),
    warning: (what: string, detail: string, fix: string): Finding => ({
      about,
      outcome: 'warning',
      what,
      detail,
      fix,
    }),
    missing: (what: string, detail: string, fix: string): Finding => ({
      about,
      outcome: 'missing',
      what,
      detail,
      fix,
    }),
  };
}
