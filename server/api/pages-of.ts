/** At least one page, each well below the size that a client accepts. */
export function* pagesOf<T>(items: readonly T[]): Generator<T[]> {
  let [page, size]: [T[], number] = [[], 0];
  for (const item of items) {
    page.push(item);
    size += JSON.stringify(item).length;
    if (size < pageBytes) continue;
    yield page;
    [page, size] = [[], 0];
  }
  yield page;
}

const pageBytes = 256 * 1024;
