import type { SanMatcher } from './lint-model.ts';

/** Returns true if a URI matcher leaves the trust domain open, ignores case, or stops inside a name. */
export function isLoose({ sanType, kind, value, ignoresCase }: SanMatcher): boolean {
  if (sanType !== 'URI') return false;
  switch (kind) {
    case 'exact':
      return ignoresCase;
    case 'safe_regex':
      return /\(\?[a-zU]*i/.test(value) || !alternativesOf(value).every(isNarrow);
    case 'prefix':
      return (
        !/^spiffe:\/\/[^/]+\/(.*\/)?$/.test(value) || (ignoresCase && value.split('/').length > 4)
      );
    default:
      return true;
  }
}

/** Splits a regular expression at each `|` outside of groups and classes. */
function alternativesOf(regex: string): string[] {
  const alternatives = [''];
  let depth = 0;
  for (const [token] of regex.matchAll(/\\.|\[(?:\\.|[^\]\\])*\]|./gs)) {
    if (token === '(') depth += 1;
    if (token === ')') depth -= 1;
    if (token === '|' && depth === 0) alternatives.push('');
    else alternatives.push((alternatives.pop() ?? '') + token);
  }
  return alternatives;
}

/** The trust domain must be written out, or be a choice of such names. */
function isNarrow(alternative: string): boolean {
  const plain = alternative
    .replace(/\\\.|\[\.\]|\\-/g, '-')
    .replaceAll('\\/', '/')
    .replaceAll('(?:', '(');
  const namesDomain =
    /^\^?spiffe:\/\/([\w-]\.?|\([\w.|-]+\)\.?)+(\/(?![?*{])|\(\/\.[*+]\)\??\$?$)/.test(plain);
  return namesDomain && !/[a-z0-9]\.[*+]\$?$/i.test(plain);
}
