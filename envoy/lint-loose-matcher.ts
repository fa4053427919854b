import type { SanMatcher } from './lint-model.ts';
import { shapesOf } from './lint-regex-shapes.ts';

/** Returns true if a URI matcher leaves the trust domain open, ignores case, or stops inside a name. */
export function isLoose({ sanType, kind, value, ignoresCase }: SanMatcher): boolean {
  if (sanType !== 'URI') return false;
  switch (kind) {
    case 'exact':
      return ignoresCase;
    case 'safe_regex':
      return /\(\?[a-zU]*i/.test(value) || (shapesOf(value) ?? []).some(isOpen);
    case 'prefix':
      return (
        !/^spiffe:\/\/[^/]+\/(.*\/)?$/.test(value) || (ignoresCase && value.split('/').length > 4)
      );
    default:
      return true;
  }
}

/** Returns the warning for a regular expression that is doubtful, but not known to be loose. */
export function doubtAbout(matcher: SanMatcher): string | undefined {
  if (matcher.sanType !== 'URI' || matcher.kind !== 'safe_regex' || isLoose(matcher))
    return undefined;
  const shapes = shapesOf(matcher.value);
  if (shapes === undefined)
    return 'this regular expression was not checked, because it is unbalanced or has too many choices';
  return shapes.some((shape) => /^spiffe:\/\/[^/]*\?/.test(shape))
    ? 'an unescaped dot in the trust domain matches any character: write [.]'
    : undefined;
}

/** Returns true if a wildcard is in the trust domain, or continues a name in the path. */
function isOpen(shape: string): boolean {
  return !/^spiffe:\/\/([\w.#%-]\??)+(\/|$)/.test(shape) || /[a-z0-9][?#%+]*\*/i.test(shape);
}
