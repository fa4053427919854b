/** Splits items into pages well below a client's receive limit. A larger item gets a page of its own. Yields at least one page. */
export function* pagesOf<T>(
  items: readonly T[],
  bytesOf = (item: T) => JSON.stringify(item).length,
  pageBytes = 256 * 1024,
): Generator<T[]> {
  let [page, size]: [T[], number] = [[], 0];
  for (const item of items) {
    const bytes = bytesOf(item);
    if (size > 0 && size + bytes > pageBytes) {
      yield page;
      [page, size] = [[], 0];
    }
    page.push(item);
    size += bytes;
  }
  yield page;
}
