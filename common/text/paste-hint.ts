/** What copying from a web page or a chat leaves in a text; a parser stumbles over it lines later. */
const leftovers = {
  'a no-break space': /\u00A0/,
  'a Markdown fence': /^```/m,
  'a tab as indentation': /^ *\t/m,
};

/** For a YAML text that does not parse: ` (line 3 has a no-break space)`, or nothing. It quotes none of the text. */
export function pasteHint(text: string): string {
  for (const [what, pattern] of Object.entries(leftovers)) {
    const at = text.search(pattern);
    if (at >= 0) return ` (line ${text.slice(0, at).split('\n').length} has ${what})`;
  }
  return '';
}
