import { formatRfc3339 } from '../../common/cli/go-time.ts';
import { oneLine } from '../../common/text/one-line.ts';
import type { Answer, Cell, Section, Sheet } from '../console/sheet.ts';

type Document = ReturnType<typeof documentOf>;
type Fields = Readonly<Record<string, string>>;

/**
 * Converts a console page to plain values. Omits the map, because the table of calls lists the same
 * edges.
 */
export function documentOf({ trustDomain, atMs, gaps }: Answer, sheet: Sheet) {
  return {
    trust_domain: trustDomain,
    at: formatRfc3339(atMs),
    title: sheet.title,
    verdict: sheet.verdict,
    gaps,
    facts: fieldsOf(sheet.facts ?? []),
    sections: sheet.sections
      .filter((one) => !one.map && (one.table ?? one.steps ?? one.code ?? one.text))
      .map(sectionOf),
    scope: sheet.scope ?? '',
  };
}

/**
 * Formats a page as text. Control characters are replaced, so that user or agent input cannot control the terminal.
 */
export function documentText({ title, verdict, gaps, facts, sections, scope }: Document): string {
  const paragraphs = [
    joined([title, verdict?.state, verdict?.reason]),
    ...gaps.map((gap) => `Incomplete: ${gap}`),
    fieldsText(facts),
    ...sections.map((one) =>
      joined([one.title === title ? '' : one.title, sectionText(one).replace(/^(?=.)/gm, '  ')]),
    ),
    scope,
  ];
  return joined(paragraphs, '\n\n').split('\n').map(oneLine).join('\n');
}

function sectionOf({ title, text = '', steps = [], table, code = '' }: Section) {
  const rows =
    table?.rows.map((row) => fieldsOf(table.columns.map((name, at) => [name, row[at] ?? '']))) ??
    [];
  return {
    title,
    steps: steps.map((step) => ({ ...step, text: cellText(step.text) })),
    text: cellText(text).trim(),
    code,
    rows,
    total: table?.total ?? 0,
    page: table?.paging.page ?? 1,
    pages: table ? Math.ceil(table.total / table.paging.size) : 1,
  };
}

function sectionText({
  steps,
  text,
  code,
  rows,
  total,
  page,
  pages,
}: Document['sections'][number]): string {
  const more = pages > 1 ? `Page ${page} of ${pages}, ${total} in all. See -page and -rows.` : '';
  return joined([
    ...steps.map(
      (step) => `${step.name} (${step.place === 'now' ? 'next' : step.place}): ${step.text}`,
    ),
    text,
    code,
    joined([...rows.map(fieldsText), more], '\n\n'),
  ]);
}

function fieldsOf(pairs: readonly (readonly [string, Cell])[]): Fields {
  return Object.fromEntries(
    pairs.filter(([, cell]) => cell !== '').map(([name, cell]) => [name, cellText(cell)]),
  );
}

function fieldsText(fields: Fields): string {
  const width = Math.max(0, ...Object.keys(fields).map((name) => name.length));
  return joined(
    Object.entries(fields).map(
      ([name, value]) =>
        `${name.padEnd(width)} : ${value.replaceAll('\n', '\n'.padEnd(width + 4))}`,
    ),
  );
}

function cellText(cell: Cell): string {
  if (typeof cell === 'string') return cell;
  if ('words' in cell) return cell.words.map(cellText).join('');
  if ('lines' in cell) return cell.lines.map(cellText).join('\n');
  if ('code' in cell) return cell.code;
  if ('tone' in cell) return cell.state;
  // An entry's expiry may be later than any date that can be formatted.
  if ('atMs' in cell) return cell.atMs < Date.UTC(10_000) ? formatRfc3339(cell.atMs) : 'never';
  // Show a call's ID, because `-id` does not accept its name.
  return cell.kind === 'call' ? cell.id : cell.name;
}

const joined = (parts: readonly (string | undefined)[], gap = '\n') =>
  parts.filter(Boolean).join(gap);
