import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

import { Comparison } from '../../../bulletin/roles/web/page/model/pasting/comparison.js';
import { linear, script } from '../../../bulletin/roles/web/page/model/pasting/math.js';
import { LOOSE_ACCENT, markRefused, repair } from '../../../bulletin/roles/web/page/model/pasting/repair.js';

test('pasted text is repaired as in the interactive chat', () => {
  const cases = JSON.parse(readFileSync(new URL('../../support/pasting_cases.json', import.meta.url)));
  for (const { name, pasted, before, text, loose = false } of cases) {
    assert.equal(repair(pasted, before), text, name);
    assert.equal(LOOSE_ACCENT.test(text), loose, name);
  }
});

test('in code, colours go and control characters are marked', () => {
  assert.equal(markRefused('\x1b[1;31mﬁ\x1b[m\t\x00\n'), 'ﬁ\t\ufffd\n');
});

test("HTML agrees with its plain text despite spacing, case and emoji, but not if a piece differs or is missing", () => {
  for (const [plain, pieces, expected] of [
    ['Prova  de\nFísica', ['prova', ' de FÍSICA'], 'complete'],
    ['a\u2010b ﬁ ´ 👍\u200b\ufffc 1️⃣', ['a-b', 'fi\u0301'], 'complete'],
    ['Prova de Física', ['Prova'], 'partial'],
    ['Prova de Física', ['Prova', 'Física'], 'failed'],
    ['Prova', ['Prova', 'Prova'], 'failed'],
    ['1 + 2', ['1 + 3'], 'failed'],
  ]) {
    const comparison = new Comparison(plain);
    for (const piece of pieces) comparison.expect(piece);
    assert.deepEqual([comparison.isComplete, comparison.hasFailed], [expected === 'complete', expected === 'failed'], plain);
  }
});

test('the plain text may have either alternative, may lack optional pieces, and may shuffle a formula', () => {
  const agrees = (plain) => {
    const comparison = new Comparison(plain);
    comparison.expect('see', 'veja');
    assert.equal(comparison.optional(() => comparison.expect('(note)') ?? 'result'), 'result');
    comparison.allow('x+2');
    comparison.expect('.');
    return comparison.isComplete;
  };
  const agreeing = ['see (note) x+2.', 'veja 2x+x2.', 'see.'];
  assert.deepEqual([...agreeing, 'see (no x.', 'see y.', 'x+2.', 'see x'].filter(agrees), agreeing);
});

test("a list's markers are skipped at the start of a line only", () => {
  const skips = (marker) => {
    const comparison = new Comparison(`List\n${marker}item`);
    const early = comparison.allowListMarker();
    comparison.expect('List');
    const isFound = comparison.allowListMarker();
    comparison.expect('item');
    assert.deepEqual([early, isFound], [false, comparison.isComplete], marker);
    return isFound;
  };
  const markers = ['• ', '  > - ', '12. ', '12.10.3 ', 'b) ', '(iv) ', 'XI.', 'Art.1\t'];
  assert.deepEqual([...markers, 'word ', 'an • ', '2 ', 'ab) ', 'Article\t'].filter(skips), markers);
});

test('a raised or lowered text gets its own characters, or else a sign and brackets', () => {
  for (const [sign, text, expected] of [
    ['^', '−12', '⁻¹²'], ['^', 'T', 'ᵀ'], ['^', 'iω', '^(iω)'], ['_', 'n+1', 'ₙ₊₁'], ['_', 'b', '_(b)'],
    ['^', 'º.', 'º.'], ['^', '[12]', '[12]'], ['^', '[1]2', '^([1]2)'], ['^', '1º', '^(1º)'],
  ]) assert.equal(script(sign, text), expected);
});

test('MathML becomes one line, with brackets where they are needed', () => {
  /** An element is its name, its children, and perhaps its attributes. A string is a leaf. */
  const element = (tree) => (typeof tree === 'string' ? { children: [], textContent: ` ${tree}\n` }
    : { localName: tree[0], children: tree[1].map(element), getAttribute: (name) => tree[2]?.[name] ?? null });
  const sum = ['mrow', ['a', '+', 'b']];
  for (const [tree, expected] of [
    [['semantics', [sum, 'a+b in TeX']], 'a+b'],
    [['msup', ['sin', '2']], 'sin²'],
    [['mover', [sum, '2']], '(a+b)²'],
    [['msup', [['mfenced', [sum]], '2']], '(a+b)²'],
    [['msup', [['mrow', [['mfenced', ['a']], ['mfenced', ['b']]]], '2']], '((a)(b))²'],
    [['msub', ['x', 'i']], 'xᵢ'],
    [['munder', ['lim', 'x']], 'limₓ'],
    [['msubsup', ['x', '1', '2']], 'x₁²'],
    [['munderover', ['∑', 'i=0', 'n']], '∑ᵢ₌₀ⁿ'],
    [['msubsup', ['x']], 'x'],
    [['mfrac', ['10,5', sum]], '(10,5/(a+b))'],
    [['mfrac', ['2a', '𝑥'], { linethickness: '1px' }], '((2a)/𝑥)'],
    [['mfrac', ['n', 'k'], { linethickness: '0px' }], 'n; k'],
    [['msqrt', ['a', '+', 'b']], '√(a+b)'],
    [['mroot', [sum, '3']], '(a+b)^(1/3)'],
    [['mfenced', ['a', 'b'], { open: '[', close: '' }], '[a, b'],
    [['mtable', [['mtr', ['1', '2']], ['mtr', ['3', '4']]]], '1, 2; 3, 4'],
  ]) assert.equal(linear(element(tree)), expected);
});
