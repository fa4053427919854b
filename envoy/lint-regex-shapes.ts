const maxShapes = 4096;
const tokens =
  /(\\Q.*?(?:\\E|$)|\\[pPx]\{\w+\}|\\p\w|\\.|\[(?:\[:\w+:\]|\\.|[^\]\\])*\]|\((?:\?(?:P?<\w+>|[\w-]*:?))?|.)([?*+]|\{\d+,?\d*\})?\??/gs;

/**
 * Writes out each choice of a regular expression, or returns undefined if it is unbalanced or has
 * too many. In a shape, `?` is an unescaped dot, `#` one of some listed characters, `%` a digit,
 * `*` a wildcard, and `+` follows a repeated digit or text.
 */
export function shapesOf(regex: string): string[] | undefined {
  let group: { closed: string[]; open: string[] } = { closed: [], open: [''] };
  const enclosing: (typeof group)[] = [];
  for (const [, atom = '', count = ''] of regex.matchAll(tokens)) {
    if (atom === '|') group = { closed: [...group.closed, ...group.open], open: [''] };
    else if (atom.startsWith('(')) {
      enclosing.push(group);
      group = { closed: [], open: [''] };
    } else {
      const ends = repeat(atom === ')' ? [...group.closed, ...group.open] : [shapeOf(atom)], count);
      if (atom === ')') {
        const outer = enclosing.pop();
        if (outer === undefined) return undefined;
        group = outer;
      }
      if (group.closed.length + group.open.length * ends.length > maxShapes) return undefined;
      group.open = group.open.flatMap((start) => ends.map((end) => start + end));
    }
  }
  return enclosing.length === 0 ? [...group.closed, ...group.open] : undefined;
}

function shapeOf(atom: string): string {
  if (atom === '.') return '?';
  if (atom.startsWith('\\Q')) return atom.replace(/\\[QE]/g, '');
  if (/^([$^]|\\[Abz])$/.test(atom)) return '';
  if (/^(\\d|\[(\d-\d|\d|\\d)+\])$/.test(atom)) return '%';
  if (/^\[\^|\\[CDSWpP]/.test(atom)) return '*';
  return /^\[?(?:\\(?=\W))?(.)\]?$/s.exec(atom)?.[1] ?? '#';
}

function repeat(shapes: string[], count: string): string[] {
  const isOnce = /^(\??|\{([01],)?1\})$/.test(count);
  const repeated = shapes.map((shape) => {
    if (isOnce || (/^\{.*\d\}$/.test(count) && !/[?#]/.test(shape))) return shape;
    return /^[?#]/.test(shape) ? '*' : `${shape}+`;
  });
  return /^([?*]|\{0)/.test(count) ? ['', ...repeated] : repeated;
}
