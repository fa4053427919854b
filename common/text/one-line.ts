/** Replaces each character that a terminal or a YAML parser would obey: controls, format characters and all line breaks. */
export function oneLine(text: string): string {
  return text.replaceAll(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, '\ufffd');
}
