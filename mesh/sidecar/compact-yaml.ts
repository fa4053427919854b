/**
 * Formats JSON data as one line of YAML, in which a repeated part stands once, with an anchor. Every pod holds its sidecar's
 * bootstrap, and much of that repeats: the filters of each HTTP port, the agent's address, the scripts, the keys.
 */
export function compactYaml(data: object): string {
  const parts = new Map<string, Part>();
  const known = new Map<unknown, Part>();

  /** Returns the same part for equal values. */
  const partOf = (value: unknown): Part => {
    const seen = known.get(value);
    if (seen !== undefined) return seen;
    const pieces = piecesOf(value, partOf);
    const key = pieces.map((one) => (typeof one === 'string' ? one : `*${one.id}`)).join('');
    let part = parts.get(key);
    if (part === undefined) {
      parts.set(key, (part = { id: parts.size, pieces, length: 0, uses: 0 }));
      for (const piece of pieces) {
        part.length += piece.length;
        if (typeof piece !== 'string') piece.uses++;
      }
    }
    known.set(value, part);
    return part;
  };

  const root = partOf(data);
  // The parts with the most uses get the shortest names.
  const anchors = new Map<Part, string>();
  for (const part of [...parts.values()].sort((a, b) => b.uses - a.uses)) {
    const name = anchorName(anchors.size);
    // An anchor, and an alias of a key, take a sign and a space besides the name.
    if ((part.uses - 1) * part.length > part.uses * (name.length + 2)) anchors.set(part, name);
  }
  const written = new Set<Part>();
  const write = (part: Part | string): string => {
    if (typeof part === 'string') return part;
    if (written.has(part)) return `*${anchors.get(part)}`;
    const texts = part.pieces.map(write);
    // A colon directly after an alias would be part of its name.
    const text = texts
      .map((one, at) => (one === colon && texts[at - 1]?.[0] === '*' ? ` ${one}` : one))
      .join('');
    if (!anchors.has(part)) return text;
    written.add(part);
    return `&${anchors.get(part)} ${text}`;
  };
  return write(root);
}

interface Part {
  readonly id: number;
  readonly pieces: readonly (Part | string)[];
  /** Of its text without aliases. */
  length: number;
  uses: number;
}

const colon = ': ';
const digits = '0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ';

function anchorName(index: number): string {
  const rest = Math.floor(index / digits.length);
  return (rest > 0 ? anchorName(rest) : '') + digits.charAt(index % digits.length);
}

function piecesOf(value: unknown, partOf: (value: unknown) => Part): (Part | string)[] {
  if (typeof value !== 'object' || value === null) return [scalar(value)];
  if (Array.isArray(value))
    return ['[', ...value.flatMap((one) => [',', partOf(one)]).slice(1), ']'];
  const fields = Object.entries(value).flatMap(([key, one]) =>
    one === undefined ? [] : [',', partOf(key), colon, partOf(one)],
  );
  return ['{', ...fields.slice(1), '}'];
}

/** Avoids double quotes, which the pod's JSON would escape. */
function scalar(value: unknown): string {
  if (typeof value !== 'string') return JSON.stringify(value);
  // Envoy reads YAML 1.1, in which these words are not strings.
  const isKeyword = /^(y|n|yes|no|on|off|true|false|null)$/i.test(value);
  const isWordOrPath = /^[a-z/][-\w./]*$/i.test(value) && !isKeyword;
  const isDuration = /^[\d.]+s$/.test(value);
  const isIpv4Address = /^\d+(\.\d+){3}$/.test(value);
  if (isWordOrPath || isDuration || isIpv4Address) return value;
  return /^[ -&(-~]*$/.test(value) ? `'${value}'` : JSON.stringify(value);
}
