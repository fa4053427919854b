import {
  isAlias,
  isMap,
  isNode,
  isScalar,
  isSeq,
  LineCounter,
  parseDocument,
  type Alias,
  type Document,
  type Node,
} from 'yaml';
import { SpiffeError } from '../common/errors/spiffe-error.ts';
import { pasteHint } from '../common/text/paste-hint.ts';
import { canonicalName, canonicalText } from './config-spelling.ts';

/** Larger than any observed config dump. Longer input is rejected without parsing. */
const maxTextBytes = 64 * 1024 * 1024;
/** YAML aliases can repeat a part without limit, so a traversal stops at these bounds. */
const maxDepth = 100;
const maxNodes = 500_000;

/**
 * A value in a parsed Envoy configuration, with its place. It shows every spelling that Envoy
 * accepts in one form, so that no rule deals with spellings.
 */
export class ConfigNode {
  readonly #tree: Tree;
  readonly #node: Node | null;
  readonly #field: string;
  /** 1-based. */
  readonly line: number;

  constructor(tree: Tree, node: Node | null, line: number, field: string) {
    this.#tree = tree;
    this.#node = node;
    this.#field = field;
    this.line = line;
  }

  /** The line, and the file unless it is the main input. */
  get place(): { readonly line: number; readonly file?: string } {
    const { file } = this.#tree;
    return { line: this.line, ...(file !== undefined && { file }) };
  }

  /** Returns the member `name`, given in snake case. Throws CONFIG_INVALID if it is there in two spellings. */
  get(name: string): ConfigNode | undefined {
    const [first, second] = this.entries().filter(([key]) => canonicalName(key) === name);
    if (second === undefined) return first?.[1];
    const { file, line } = second[1].place;
    const where = file === undefined ? `line ${line}` : `line ${line} of ${file}`;
    throw new SpiffeError('CONFIG_INVALID', `${where}: ${name} is given twice`);
  }

  /** Follows a path of members. Returns undefined if one is missing. */
  at(...names: readonly string[]): ConfigNode | undefined {
    return names.reduce<ConfigNode | undefined>((found, name) => found?.get(name), this);
  }

  /** Returns the members that are set, by their written names. For a TypedStruct, those of the message in it. */
  entries(): [string, ConfigNode][] {
    const members = this.#members();
    const find = (name: string) => members.find(([key]) => key === name)?.[1];
    if (!/\.(TypedStruct|protobuf\.Struct)$/.test(find('@type')?.text() ?? '')) return members;
    const message = find('value');
    return message === undefined ? [] : message.#members();
  }

  /** Returns a list's items. A single value is a list of one, and nested lists are flattened. */
  items(): ConfigNode[] {
    if (!isSeq(this.#node)) return [this];
    const tooLarge = () => {
      throw new SpiffeError('CONFIG_INVALID', `line ${this.line}: list is too large or too deep`);
    };
    const nodes = walk(this, (one) => (isSeq(one.#node) ? one.children() : []), tooLarge);
    return [...nodes].filter((one) => !isSeq(one.#node));
  }

  /** Returns the values directly inside a map or a list. */
  children(): ConfigNode[] {
    if (!isSeq(this.#node)) return this.entries().map(([, value]) => value);
    return this.#node.items.flatMap((item) => this.#child(item, item, this.#field) ?? []);
  }

  /** Returns a scalar's text, also from the message form of a wrapper or a duration. */
  text(): string | undefined {
    const parts = new Map(this.#members().map(([key, value]) => [key, value.#scalar()]));
    if (parts.has('seconds') || parts.has('nanos')) {
      const seconds = Number(parts.get('seconds') ?? 0) + Number(parts.get('nanos') ?? 0) / 1e9;
      return `${seconds.toFixed(9)}s`;
    }
    const text = this.#scalar() ?? parts.get('value');
    return text === undefined ? undefined : canonicalText(canonicalName(this.#field), text);
  }

  isMap(): boolean {
    return isMap(this.#node);
  }

  #scalar(): string | undefined {
    const value: unknown = isScalar(this.#node) ? this.#node.value : undefined;
    if (typeof value === 'string') return value;
    return typeof value === 'number' || typeof value === 'boolean' ? String(value) : undefined;
  }

  #members(): [string, ConfigNode][] {
    if (!isMap(this.#node)) return [];
    return this.#node.items.flatMap((pair): [string, ConfigNode][] => {
      const key = this.#tree.resolve(pair.key);
      const name = isScalar(key) && typeof key.value === 'string' ? key.value : '';
      const value = this.#child(pair.value, pair.key, name);
      return value === undefined || key?.tag === '!ignore' ? [] : [[name, value]];
    });
  }

  /** Returns undefined for null, which leaves a field unset. */
  #child(value: unknown, start: unknown, field: string): ConfigNode | undefined {
    const node = this.#tree.resolve(value);
    if (node === null || (isScalar(node) && node.value === null)) return undefined;
    // For content repeated by an alias, report the line where the alias is used.
    const line = Math.max(this.#tree.lineOf(start) ?? 0, this.line);
    return new ConfigNode(this.#tree, node, line, field);
  }
}

/** Parses YAML or JSON. `file` names a file other than the main input. Throws CONFIG_INVALID with the line. */
export function parseConfigTree(text: string, file?: string): ConfigNode {
  if (Buffer.byteLength(text) > maxTextBytes) {
    throw new SpiffeError('CONFIG_INVALID', `envoy configuration is over ${maxTextBytes} bytes`);
  }
  const lines = new LineCounter();
  const document = parseDocument(text, {
    lineCounter: lines,
    uniqueKeys: true,
    prettyErrors: false,
  });
  const error = document.errors[0];
  if (error !== undefined) {
    const line = lines.linePos(error.pos[0]).line;
    throw new SpiffeError('CONFIG_INVALID', `line ${line}: ${error.message}${pasteHint(text)}`, {
      cause: error,
    });
  }
  const root = new ConfigNode(new Tree(document, lines, file), document.contents, 1, '');
  if (!root.isMap()) {
    throw new SpiffeError('CONFIG_INVALID', 'line 1: expected an Envoy configuration, a map');
  }
  return root;
}

/** Yields every map at or below `from`, outermost first. Calls `onLimit` if it leaves some out. */
export function mapsBelow(from: ConfigNode, onLimit?: () => void): IteratorObject<ConfigNode> {
  return walk(from, (node) => node.children(), onLimit).filter((node) => node.isMap());
}

function* walk(
  from: ConfigNode,
  below: (node: ConfigNode) => ConfigNode[],
  onLimit?: () => void,
): Generator<ConfigNode> {
  const waiting = [{ node: from, depth: 0 }];
  let isCut = false;
  for (let seen = 0; seen < maxNodes; seen += 1) {
    const next = waiting.pop();
    if (next === undefined) break;
    yield next.node;
    if (next.depth === maxDepth) isCut = true;
    else
      for (const node of below(next.node).reverse()) waiting.push({ node, depth: next.depth + 1 });
  }
  if (isCut || waiting.length > 0) onLimit?.();
}

class Tree {
  readonly file: string | undefined;
  readonly #document: Document.Parsed;
  readonly #lines: LineCounter;
  readonly #resolved = new Map<Alias, Node | null>();

  constructor(document: Document.Parsed, lines: LineCounter, file: string | undefined) {
    this.file = file;
    this.#document = document;
    this.#lines = lines;
  }

  resolve(node: unknown): Node | null {
    if (isAlias(node)) return this.#resolve(node);
    return isNode(node) ? node : null;
  }

  /**
   * Resolves an alias and caches the result, because the library walks the whole document each
   * time.
   */
  #resolve(alias: Alias): Node | null {
    const known = this.#resolved.get(alias);
    if (known !== undefined) return known;
    const node = alias.resolve(this.#document) ?? null;
    this.#resolved.set(alias, node);
    return node;
  }

  lineOf(node: unknown): number | undefined {
    const start = isNode(node) ? node.range?.[0] : undefined;
    return start === undefined ? undefined : this.#lines.linePos(start).line;
  }
}
