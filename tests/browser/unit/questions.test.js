import assert from 'node:assert/strict';
import test from 'node:test';

import { load } from './page.js';

const { splitTitle } = await load('model/questions');
const { QuestionIndex, suggest } = await load('model/similarity');

test('the first line is the title', () => {
  assert.deepEqual(splitTitle('Why?'), ['Why?', '']);
  assert.deepEqual(splitTitle('Why $x^2$?\n\n    return x'), ['Why $x^2$?', '    return x']);
});

test('code, a table, a formula of several lines and a long line are no titles', () => {
  for (const text of ['```\nx\n```', 'a | b\n--- | ---\n1 | 2', 'So $$x\n= 2$$', 'word '.repeat(40)]) {
    assert.deepEqual(splitTitle(text), ['', text]);
  }
});

function suggester(texts) {
  const index = new QuestionIndex();
  for (const text of texts) index.add(text);
  return (draft) => suggest(index.rank(draft));
}

const QUESTIONS = ['Vai ter aula na sexta?', 'Exercício 4 da lista3', 'Quando sai a nota?'];

test('only questions that resemble the draft are suggested', () => {
  const drafts = ['SEXTA tem aula?', 'lista 3, exercicios', 'Onde fica a monitoria?', '?'];
  assert.deepEqual(drafts.map(suggester(QUESTIONS)), [[0], [1], [], []]);
});

test('greetings neither hide a duplicate nor make one', () => {
  const suggested = suggester([...QUESTIONS, 'Boa tarde, professora!\nPode usar calculadora? Obrigada']);
  const drafts = ['Boa tarde, professora! Sexta tem aula? Obrigada', 'calculadora', 'Bom dia!'];
  assert.deepEqual(drafts.map(suggested), [[0], [3], []]);
});

test('a question that was asked many times is still suggested', () => {
  assert.equal(suggester([...QUESTIONS, ...Array(15).fill('Quando é a prova?')])('quando é a prova').length, 3);
});

test('numbers decide between exercises', () => {
  const others = [1, 2, 3, 4].flatMap((list) => [1, 2, 3, 5, 14].map((n) => `Lista ${list} exercício ${n}`));
  others.push('Lista 2 exercício 4', 'Questão 6 da lista 3', 'Lista 3 exercício 7\nJá fiz o exercício 4');
  for (const right of [
    'Não entendi o ex. 4 da lista3',
    'Travei na questão 4 da Lista 03',
    'L3 Q4',
    'Exercícios 2 a 6 da terceira lista',
    'Questão 4a lista 3',
    'Exercícios 2, 4 e 6 da lista 3',
    'Derivada de x^2\nÉ o exercício nº 4 da lista 3',
  ]) {
    const suggested = suggester([right, ...others]);
    for (const draft of ['lista 3 exercício 4', 'ex 4 lista3', '3ª lista 4° exercício']) {
      assert.deepEqual(suggested(draft), [0], `${draft}: ${right}`);
    }
  }
  assert.deepEqual(suggester(others)('lista 4 questão 4'), []);
});

test('a number that names no exercise does not hide a duplicate', () => {
  for (const [earlier, draft] of [
    ['O trabalho pode ser em grupo de 3?', 'trabalho pode ser em grupo de 4?'],
    ['Qual a média para passar?\nTirei 4,5', 'tirei 3, qual a média pra passar?'],
    ['Como instalar o Python 3.12?', 'instalar python no windows 11'],
    ['Erro 404 ao enviar o trabalho', 'erro ao enviar o trabalho 2'],
  ]) assert.deepEqual(suggester([earlier, ...QUESTIONS])(draft), [0], draft);
});
