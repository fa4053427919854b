// The lint rules. Each ban gives its reason, or the alternative, in its message.
import { defineConfig, type DummyRuleMap } from 'oxlint';

const useClock = 'use common/clock for time and timers, so that tests can control them';

const globalBans = {
  setTimeout: useClock,
  setInterval: useClock,
  console: 'log through common/log and print through common/cli',
  process: 'use process only in program.ts and common/process',
};

const banGlobals = (...names: (keyof typeof globalBans)[]): DummyRuleMap => ({
  'no-restricted-globals': ['error', ...names.map((name) => ({ name, message: globalBans[name] }))],
});

const bans: DummyRuleMap = {
  ...banGlobals('setTimeout', 'setInterval', 'console', 'process'),
  'no-restricted-properties': [
    'error',
    { object: 'Date', property: 'now', message: useClock },
    { object: 'performance', property: 'now', message: useClock },
    {
      object: 'Math',
      property: 'random',
      message: 'use node:crypto or an injected source of randomness',
    },
  ],
  'sigil/no-restricted-syntax': [
    'error',
    { selector: "NewExpression[callee.name='Date'][arguments.length=0]", message: useClock },
    { selector: 'ExportDefaultDeclaration', message: 'named exports only' },
    { selector: 'ExportAllDeclaration', message: 'no barrel files' },
  ],
};

const noBans: DummyRuleMap = Object.fromEntries(Object.keys(bans).map((rule) => [rule, 'off']));

/** With the category `correctness`, these cover typescript-eslint's set `strictTypeChecked`. */
const strict: DummyRuleMap = {
  'no-array-constructor': 'error',
  'no-useless-constructor': 'error',
  'no-var': 'error',
  'prefer-rest-params': 'error',
  'prefer-spread': 'error',
  'typescript/consistent-type-imports': 'error',
  'typescript/no-deprecated': 'error',
  'typescript/no-dynamic-delete': 'error',
  'typescript/no-empty-object-type': 'error',
  'typescript/no-explicit-any': 'error',
  'typescript/no-generated-empty-object-type': 'error',
  'typescript/no-invalid-void-type': 'error',
  'typescript/no-misused-promises': 'error',
  'typescript/no-mixed-enums': 'error',
  'typescript/no-namespace': 'error',
  'typescript/no-non-null-asserted-nullish-coalescing': 'error',
  'typescript/no-non-null-assertion': 'error',
  'typescript/no-require-imports': 'error',
  'typescript/no-unnecessary-boolean-literal-compare': 'error',
  'typescript/no-unnecessary-template-expression': 'error',
  'typescript/no-unnecessary-type-arguments': 'error',
  'typescript/no-unnecessary-type-assertion': 'error',
  'typescript/no-unnecessary-type-constraint': 'error',
  'typescript/no-unnecessary-type-conversion': 'error',
  'typescript/no-unnecessary-type-parameters': 'error',
  'typescript/no-unsafe-argument': 'error',
  'typescript/no-unsafe-assignment': 'error',
  'typescript/no-unsafe-call': 'error',
  'typescript/no-unsafe-class-instance-assignment': 'error',
  'typescript/no-unsafe-enum-assignment': 'error',
  'typescript/no-unsafe-enum-comparison': 'error',
  'typescript/no-unsafe-function-type': 'error',
  'typescript/no-unsafe-member-access': 'error',
  'typescript/no-unsafe-return': 'error',
  'typescript/only-throw-error': 'error',
  'typescript/prefer-literal-enum-member': 'error',
  'typescript/prefer-promise-reject-errors': 'error',
  'typescript/prefer-reduce-type-parameter': 'error',
  'typescript/prefer-return-this-type': 'error',
  'typescript/related-getter-setter-pairs': 'error',
  'typescript/require-await': 'error',
  'typescript/switch-exhaustiveness-check': 'error',
  'typescript/unified-signatures': 'error',
  'typescript/use-unknown-in-catch-callback-variable': 'error',
  'prefer-const': 'error',
  eqeqeq: 'error',
  // Without options, the rule would ignore names that start with an underscore.
  'no-unused-vars': ['error', { args: 'after-used' }],
  'typescript/ban-ts-comment': ['error', { minimumDescriptionLength: 10 }],
  // `void promise` marks a promise that handles its own rejection. A bare promise is an error.
  'typescript/no-confusing-void-expression': ['error', { ignoreArrowShorthand: true }],
  'typescript/no-unnecessary-condition': ['error', { allowConstantLoopConditions: true }],
  'typescript/restrict-plus-operands': [
    'error',
    {
      allowAny: false,
      allowBoolean: false,
      allowNullish: false,
      allowNumberAndString: false,
      allowRegExp: false,
    },
  ],
  'typescript/restrict-template-expressions': ['error', { allowNumber: true, allowBoolean: true }],
  'typescript/return-await': ['error', 'error-handling-correctness-only'],
};

export default defineConfig({
  ignorePatterns: ['proto/gen/'],
  plugins: ['typescript'],
  jsPlugins: ['./scripts/checks/lint-plugin.ts'],
  options: { typeAware: true, denyWarnings: true, reportUnusedDisableDirectives: 'error' },
  categories: { correctness: 'error' },
  rules: {
    // Parsers match control characters on purpose.
    'no-control-regex': 'off',
    // The type checker reports this, unless a cast says that the value is there.
    'no-unsafe-optional-chaining': 'off',
    // Arrays are often sorted only to compare them, and any order does for that.
    'typescript/require-array-sort-compare': 'off',
  },
  overrides: [
    { files: ['**/*.ts'], rules: { ...strict, ...bans } },
    {
      // The test runner awaits the promises that `test` and `suite` return.
      files: ['**/*.test.ts', 'testkit/suites/**'],
      rules: {
        'typescript/no-floating-promises': [
          'error',
          {
            allowForKnownSafeCalls: [
              { from: 'package', name: ['test', 'suite', 'describe', 'it'], package: 'node:test' },
            ],
          },
        ],
        'typescript/no-non-null-assertion': 'off',
        'typescript/require-await': 'off',
        'typescript/no-unsafe-assignment': 'off',
      },
    },
    // Exceptions for the folders that wrap a banned API, and for tests and tools.
    { files: ['common/clock/**'], rules: noBans },
    {
      files: [
        '*/{main,program}.ts',
        'common/{cli,lifecycle,process}/**',
        'simulation/**',
        'testkit/**',
        'testcontainers/**',
        '**/*.test.ts',
      ],
      rules: banGlobals('setTimeout', 'console'),
    },
    {
      files: ['scripts/**', 'bench/**', 'integration/**', 'oxlint.config.ts'],
      rules: noBans,
    },
  ],
});
