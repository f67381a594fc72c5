// Scripts directly in page/ predate the linter and are not checked. New ones go into a subfolder.

import js from '@eslint/js';
import globals from 'globals';

const PAGE = 'bulletin/roles/web/page/*/**/*.js';
const TESTS = 'tests/browser/unit/**/*.js';

// TypeScript's option checkJs would also report on the older scripts that a new one imports, so each new script opts in.
const requireTsCheck = {
  create: (context) => ({
    Program(node) {
      if (!context.sourceCode.text.startsWith('// @ts-check\n')) context.report({ node, message: 'Begin the file with "// @ts-check".' });
    },
  }),
};

export default [
  { ignores: ['*', '!bulletin/', '!tests/', 'bulletin/roles/web/page/*.js'] },
  {
    files: [PAGE, TESTS],
    rules: { ...js.configs.recommended.rules, eqeqeq: 'error', 'no-shadow': 'error', 'no-var': 'error', 'prefer-const': 'error' },
  },
  {
    files: [PAGE],
    languageOptions: { ecmaVersion: 2022, globals: globals.browser },
    plugins: { local: { rules: { 'require-ts-check': requireTsCheck } } },
    rules: { 'local/require-ts-check': 'error' },
  },
  { files: [TESTS], languageOptions: { globals: globals.node } },
];
