import { builtIns } from './built-ins.ts';
import { tokenize } from './lexer.ts';
import { Parser } from './parser.ts';
import { Rendering } from './rendering.ts';
import { templateFault, type TemplateData, type TemplateFunctions } from './values.ts';

export interface Template {
  readonly text: string;
  /** Every field name in the template: it can read no other. */
  readonly fields: ReadonlySet<string>;
  /** Throws INVALID_ARGUMENT when the data does not fit the template. */
  render(data: TemplateData): string;
}

/** Parses Go's text/template, with Go's own functions and `more`. Throws INVALID_ARGUMENT. */
export function parseTemplate(text: string, more: TemplateFunctions = {}): Template {
  if (text.length > longestTemplate)
    throw templateFault(`is longer than ${longestTemplate} characters`);
  const functions = { ...builtIns, ...more };
  const tokens = tokenize(text);
  const tree = new Parser(tokens, functions).parse();
  return {
    text,
    fields: new Set(tokens.flatMap((token) => (token.kind === 'field' ? token.text.slice(1) : []))),
    render: (data) => new Rendering(tree, functions).run(data),
  };
}

const longestTemplate = 4096;
