import { hideTokens } from '../hide-tokens.ts';
import { maxRows } from '../pages.ts';
import type { Cell, Link, Section } from '../sheet.ts';

interface Listing<T> {
  /** The text shown instead of an empty table. Without it, an empty section is omitted. */
  readonly empty?: string;
  readonly text?: Cell;
  readonly size?: number;
  readonly columns: Readonly<Record<string, (item: T) => Cell>>;
}

/** The parsed query of a page: the object ID, the search words and the page number of each table. */
export class PageQuery {
  readonly id: string;
  readonly words: readonly string[];
  readonly #parameters: URLSearchParams;

  /** The `id` parameter may also be the name of one of `things`, if that name is unique. */
  constructor(query: string, things: readonly Link[]) {
    this.#parameters = new URLSearchParams(query);
    const given = hideTokens(this.#parameters.get('id') ?? '');
    const [id = given, other] = new Set(
      things.filter(({ name }) => name === given).map((one) => one.id),
    );
    this.id = other === undefined ? id : given;
    // Drop control characters: the words are echoed in a command that users paste into a terminal.
    this.words =
      this.#parameters
        .get('q')
        ?.toLowerCase()
        .match(/[^\s\p{C}]+/gu)
        ?.slice(0, 8) ?? [];
  }

  /**
   * Returns the items that contain all search words. Hidden tokens are not searched, or they could be guessed letter
   * by letter.
   */
  search<T>(items: readonly T[], textOf: (item: T) => string): readonly T[] {
    if (this.words.length === 0) return items;
    return items.filter((item) => {
      const text = hideTokens(textOf(item)).toLowerCase();
      return this.words.every((word) => text.includes(word));
    });
  }

  /** Returns the items that `list` shows for this title. */
  pageOf<T>(title: string, items: readonly T[], defaultSize: number) {
    const key = title.toLowerCase().match(/\w+/g)?.join('-') ?? '';
    const number = (name: string) => Math.max(0, Math.trunc(Number(this.#parameters.get(name))));
    const size = Math.min(number('rows') || defaultSize, maxRows);
    const wanted = number(key) || number('page') || 1;
    const page = Math.max(1, Math.min(wanted, Math.ceil(items.length / size)));
    return { key, page, size, shown: items.slice((page - 1) * size, page * size) };
  }

  /** Returns a section with the requested page of `items`. Columns that are empty on that page are omitted. */
  list<T>(
    title: string,
    items: readonly T[],
    { empty, text = '', size: defaultSize = 25, columns }: Listing<T>,
  ): Section {
    if (items.length === 0)
      return { title, ...(empty && { text: this.words.length > 0 ? 'Nothing matches.' : empty }) };
    const { shown, ...paging } = this.pageOf(title, items, defaultSize);
    const rows = shown.map((item) => Object.values(columns).map((cellOf) => cellOf(item)));
    const isUsed = (_: unknown, at: number) => rows.some((row) => row[at] !== '');
    return {
      title,
      text,
      table: {
        columns: Object.keys(columns).filter(isUsed),
        rows: rows.map((row) => row.filter(isUsed)),
        total: items.length,
        paging,
      },
    };
  }
}
