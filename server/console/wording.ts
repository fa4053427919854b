import { tones, type Cell, type Kind, type Link, type Tone, type Verdict } from './sheet.ts';

export const dayMs = 86_400_000;

export const verdict = (tone: Tone, state: string, reason = ''): Verdict => ({
  tone,
  state,
  reason,
});
export const link = (kind: Kind, id: string, name = id): Link => ({ kind, id, name });
export const identityLink = (id: string) => link('identity', id);
export const badge = ({ tone, state }: Verdict): Cell => ({ tone, state });
export const words = (...parts: readonly Cell[]): Cell => ({ words: parts });
export const isTrouble = ({ tone }: Pick<Verdict, 'tone'>) => tone === 'bad' || tone === 'warn';
export const byGravity = (a: Pick<Verdict, 'tone'>, b: Pick<Verdict, 'tone'>) =>
  tones.indexOf(a.tone) - tones.indexOf(b.tone);
export const byText = (a: string, b: string) => Number(a > b) - Number(a < b);

/** One below the other; of many, only the first. */
export function lines(cells: readonly Cell[], most = 8): Cell {
  const rest = cells.length > most ? [`and ${cells.length - most} more`] : [];
  return cells.length === 0 ? '' : { lines: [...cells.slice(0, most), ...rest] };
}

export function count(amount: number, one: string, many = `${one}s`): string {
  return `${amount.toLocaleString('en')} ${amount === 1 ? one : many}`;
}

/** Rounded down, so that no time left is overstated. */
export function span(ms: number): string {
  const minutes = Math.floor(ms / 60_000);
  if (minutes < 1) return `${Math.max(0, Math.floor(ms / 1000))} s`;
  if (minutes < 60) return `${minutes} min`;
  if (ms >= 2 * dayMs) return count(Math.floor(ms / dayMs), 'day');
  return `${Math.floor(minutes / 60)} h${minutes % 60 === 0 ? '' : ` ${minutes % 60} min`}`;
}

/** Makes a sentence of a message of the programs. A name at its start keeps its case. */
export function sentence(message: string): string {
  return message
    .replace(/^[a-z](?=[a-z]*,? )/, (first) => first.toUpperCase())
    .replace(/(?<=[^.])$/, '.');
}

/** A template tag for commands that people paste: each value becomes one word of the shell. */
export function shell(parts: TemplateStringsArray, ...values: readonly string[]): string {
  const quoted = values.map((value) =>
    /^[\w@:./=-]+$/.test(value) ? value : `'${value.replaceAll("'", `'\\''`)}'`,
  );
  return String.raw({ raw: parts }, ...quoted);
}
