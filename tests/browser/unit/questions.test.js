import assert from 'node:assert/strict';
import test from 'node:test';

import { load } from './page.js';

const { splitTitle } = await load('model/questions');
const { QuestionIndex, SIMILAR } = await load('model/similarity');

test('the first line is the title', () => {
  assert.deepEqual(splitTitle('Why?'), ['Why?', '']);
  assert.deepEqual(splitTitle('Why $x^2$?\n\n    return x'), ['Why $x^2$?', '    return x']);
});

test('code, a table, a formula of several lines and a long line are no titles', () => {
  for (const text of ['```\nx\n```', 'a | b\n--- | ---\n1 | 2', 'So $$x\n= 2$$', 'word '.repeat(40)]) {
    assert.deepEqual(splitTitle(text), ['', text]);
  }
});

test('only questions that resemble the draft are suggested', () => {
  const index = new QuestionIndex();
  for (const text of ['Vai ter aula na sexta?', 'Exercício 4 da lista3', 'Quando sai a nota?']) index.add(text);
  const suggested = (draft) => index.rank(draft).flatMap(({ number, score }) => (score >= SIMILAR ? number : []));
  const drafts = ['SEXTA tem aula?', 'lista 3, exercicios', 'Quando é a prova?', '?'];
  assert.deepEqual(drafts.map(suggested), [[0], [1], [], []]);
});
