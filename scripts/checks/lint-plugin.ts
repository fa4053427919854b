// Adds a rule that oxlint lacks: a ban on syntax, with the options of ESLint's `no-restricted-syntax`.

interface Context {
  readonly options: readonly { selector: string; message: string }[];
  report(problem: { node: unknown; message: string }): void;
}

const create = (context: Context) =>
  Object.fromEntries(
    context.options.map(({ selector, message }) => [
      selector,
      (node: unknown) => context.report({ node, message }),
    ]),
  );

export default {
  meta: { name: 'sigil' },
  rules: { 'no-restricted-syntax': { meta: { schema: false }, create } },
};
