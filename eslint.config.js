import { readFileSync } from 'node:fs';
import { dirname, relative, resolve, sep } from 'node:path';

import js from '@eslint/js';
import globals from 'globals';

const PAGE = 'bulletin/roles/web/page';
const TESTS = 'tests/browser/unit/**/*.js';

// A script may import only from its own layer and from earlier ones.
const LAYERS = ['basics', 'api', 'model', 'state', 'widgets', 'features', 'app', 'cluster', 'laboratory'];
const WITHOUT_DOM = ['api', 'model', 'state'];
// Likewise, a feature may import only from earlier features. Those in one entry import each other.
const FEATURES = [
  'account', 'bots', 'email', 'expiry', 'files', 'groups', 'handles', 'later', 'pins', 'polls', 'privacy',
  'push', 'trash', 'voice', 'welcome', 'admin classes entry purpose', 'person', 'reports', 'inbox', 'conversation',
  'threads', 'questions', 'composer pasting', 'channels', 'sidebar', 'home', 'spaces', 'sso',
];

// These predate the linter. Only their imports are checked.
const UNTYPED = [
  'api/ask', 'api/passwords', 'api/upload', 'app/chat', 'app/start', 'basics/dom', 'basics/sentences',
  'basics/storage', 'basics/text', 'cluster/cluster.clocks', 'cluster/cluster', 'cluster/cluster.sentences',
  'cluster/cluster.servers', 'cluster/cluster.story', 'features/account/account',
  'features/account/devices', 'features/channels/settings', 'features/channels/topic',
  'features/composer/attachments', 'features/composer/composer', 'features/conversation/actions',
  'features/conversation/conversation', 'features/conversation/log', 'features/entry/login',
  'features/inbox/search', 'features/sidebar/sidebar', 'model/files', 'model/formatting/markup',
  'model/posts', 'widgets/attention',
  'widgets/posts/pictures', 'widgets/question',
].map((name) => `${PAGE}/${name}.js`);

const foldersOf = (path) => relative(PAGE, path).split(sep);
const rankOf = (feature) => FEATURES.findIndex((entry) => entry.split(' ').includes(feature));

const layers = {
  create: (context) => ({
    'ImportDeclaration, ImportExpression'({ source }) {
      const [from, fromFeature] = foldersOf(context.filename);
      const [to, toFeature] = foldersOf(resolve(dirname(context.filename), source.value));
      const isAllowed = LAYERS.slice(0, LAYERS.indexOf(from) + 1).includes(to)
        && !(WITHOUT_DOM.includes(from) && source.value.endsWith('/dom.js'));
      if (!isAllowed) context.report({ node: source, message: `The layer "${from}" must not import this.` });
      if (from !== 'features' || to !== 'features' || fromFeature === toFeature) return;
      if (rankOf(toFeature) < 0 || rankOf(toFeature) > rankOf(fromFeature)) {
        const message = `"${toFeature}" must precede "${fromFeature}" in FEATURES of eslint.config.js.`;
        context.report({ node: source, message });
      }
    },
  }),
};

// ESLint parses one file at a time, so the other files' imports are read from their text.
// JSDoc comments are removed first, since an import of a type loads nothing.
const JSDOC = /\/\*\*.*?\*\//gs;
const IMPORTED_PATH = /(?:\bfrom |\bimport\(|^import )'(\.[^']+\.js)'/gm;
const importsByFile = new Map();
const importsOf = (file) => importsByFile.getOrInsertComputed(file, () =>
  [...readFileSync(file, 'utf8').replace(JSDOC, '').matchAll(IMPORTED_PATH)]
    .map(([, path]) => resolve(dirname(file), path)));

const noCircles = {
  create: (context) => ({
    'ImportDeclaration, ImportExpression'({ source }) {
      const reached = new Set([resolve(dirname(context.filename), source.value)]);
      for (const file of reached) for (const next of importsOf(file)) reached.add(next);
      if (!reached.has(context.filename)) return;
      context.report({ node: source, message: 'This import closes a circle. Move the shared part out.' });
    },
  }),
};

// TypeScript's option checkJs would also report on the untyped scripts, so each script opts in.
const requireTsCheck = {
  create: (context) => ({
    Program(node) {
      if (context.sourceCode.text.startsWith('// @ts-check\n')) return;
      context.report({ node, message: 'Begin the file with "// @ts-check".' });
    },
  }),
};

// The conventions on which bundles.py and minify.py in bulletin/roles/web rely.
const REWRITTEN_TEXT = /\n(import|export) |import\('\.|\\\n/;
const TEMPLATE_DEPTH_MAX = 3;
const survivesBundling = {
  create(context) {
    const { sourceCode } = context;
    const refuse = (node, advice) => context.report({ node, message: `Bundling would change this. ${advice}` });
    const checkText = (node, text) => REWRITTEN_TEXT.test(text) && refuse(node, 'Use an escape sequence.');
    return {
      Literal: (node) => checkText(node, node.raw),
      TemplateElement: (node) => checkText(node, node.value.raw),
      TemplateLiteral(node) {
        const depth = sourceCode.getAncestors(node).filter(({ type }) => type === node.type).length + 1;
        const tokens = sourceCode.getTokens(node, { includeComments: true });
        const isAmbiguous = sourceCode.getText(node).slice(1, -1).includes('`')
          && tokens.some(({ type, value }) => type !== 'Template' && /[`}]/.test(value));
        if (isAmbiguous || depth > TEMPLATE_DEPTH_MAX) refuse(node, 'Move the inner code into a variable.');
      },
      Program() {
        for (const token of sourceCode.ast.tokens.filter(({ value }) => value.startsWith('/'))) {
          const looksLikeOperator = /^\/=? /.test(sourceCode.text.slice(token.range[0], token.range[0] + 3));
          if (token.type === 'Punctuator' && !looksLikeOperator) refuse(token, 'Put a blank after the operator.');
          if (token.type === 'RegularExpression' && looksLikeOperator) refuse(token, 'Write the blank as [ ].');
        }
      },
    };
  },
};

const rules = {
  ...js.configs.recommended.rules,
  eqeqeq: 'error',
  'no-shadow': 'error',
  'no-var': 'error',
  'prefer-const': 'error',
};

export default [
  { ignores: ['*', '!bulletin/', '!tests/', '!tools/'] },
  {
    files: [`${PAGE}/**/*.js`],
    languageOptions: { ecmaVersion: 2022, globals: globals.browser },
    plugins: {
      local: {
        rules: {
          layers,
          'no-circles': noCircles,
          'require-ts-check': requireTsCheck,
          'survives-bundling': survivesBundling,
        },
      },
    },
    rules: {
      'local/layers': 'error',
      'local/no-circles': 'error',
      'local/survives-bundling': 'error',
      'no-undef': 'error',
    },
  },
  { files: [`${PAGE}/**/*.js`], ignores: UNTYPED, rules: { ...rules, 'local/require-ts-check': 'error' } },
  {
    files: [`${PAGE}/**/*.js`],
    ignores: [`${PAGE}/basics/locale.js`],
    rules: {
      'no-restricted-properties': ['error',
        { object: 'navigator', property: 'language', message: 'Import it from basics/locale.js.' },
        { object: 'Intl', property: 'DateTimeFormat', message: 'Use dateFormatter of basics/locale.js.' }],
    },
  },
  { files: [TESTS, 'tools/mutants/*.js'], languageOptions: { globals: globals.node }, rules },
  { files: ['tests/browser/injected/*.js'], languageOptions: { globals: globals.browser }, rules },
];
