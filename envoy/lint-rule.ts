import type { ConfigNode } from './config-tree.ts';
import type { EnvoyConfig } from './lint-model.ts';

/** One setting that makes an Envoy unsafe or broken. */
export interface Finding {
  readonly rule: string;
  /** The 1-based line in the input. */
  readonly line: number;
  /** Set if the line is in a file that the input names. */
  readonly file?: string;
  readonly risk: string;
  readonly fix: string;
}

/** A lint rule. `find` returns the nodes that violate it. */
export interface Rule {
  readonly rule: string;
  readonly risk: string;
  readonly fix: string;
  find(config: EnvoyConfig, options: LintOptions): Iterable<ConfigNode>;
}

export interface LintOptions {
  /** The agent's socket, if known. Any other path in the configuration is then a finding. */
  readonly socketPath?: string;
  /** Reads an LDS, CDS or SDS file. A file that cannot be read causes a warning. */
  readonly readFile?: (path: string) => string;
}
