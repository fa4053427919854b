import { z } from 'zod';
import { parseSpiffeId } from './spiffe-id.ts';

/** One SPIFFE ID (`spiffe://example.org/web`), or with a trailing `/*` all IDs under a path (`spiffe://example.org/shop/*`). */
export const idPatternSchema = () =>
  z.string().refine(isIdPattern, {
    error: (issue) =>
      `must be a SPIFFE ID with a path, or one that ends with "/*": ${JSON.stringify(issue.input)}`,
  });

export function isIdPattern(value: string): boolean {
  if (!value.endsWith('/*')) return isSpiffeId(value, true);
  return isSpiffeId(value.slice(0, -'/*'.length));
}

export function matchesIdPattern(patterns: readonly string[], id: string): boolean {
  return patterns.some((one) =>
    one.endsWith('/*') ? id.startsWith(one.slice(0, -1)) : id === one,
  );
}

/** `withPath` demands a path, or its absence. */
export function isSpiffeId(value: string, withPath?: boolean): boolean {
  try {
    const id = parseSpiffeId(value);
    return withPath === undefined || id.slice('spiffe://'.length).includes('/') === withPath;
  } catch {
    // The parser's message would not name the option; the caller's does.
    return false;
  }
}
