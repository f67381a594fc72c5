import assert from 'node:assert/strict';
import test from 'node:test';

import { filterClasses, searchText } from '../../../bulletin/roles/web/page/model/class-filter.js';

const filter = (titles, typed) => filterClasses(titles, typed, (title) => searchText([title, 'Ana Prado']));

test('a grade and a letter find no other class', () => {
  assert.deepEqual(filter(['Art 1A', 'Art 11A', 'Art 1B'], '1a'), ['Art 1A']);
  assert.deepEqual(filter(['Artes 7º Ano A', 'Artes 7º Ano B'], '7º A'), ['Artes 7º Ano A']);
});

test('the ordinal sign need not be typed as in the title', () => {
  for (const typed of ['1º A', '1° A', '1o a', '1 A', 'fis 1º a']) {
    assert.deepEqual(filter(['Física 1º A', 'Física 1º B', 'Física 11º A'], typed), ['Física 1º A'], typed);
  }
});

test('a semester is not taken for a grade, nor a grade for a semester', () => {
  for (const [typed, wanted, other] of [
    ['1º', 'Física 1º A 2027.1', 'Física 2º A 2027.1'],
    ['1º A', '1º Ano A', '2º Ano A 2027.1'],
    ['1a art', 'Art 1A 2027S1', 'Art 2A 2027S1'],
    ['art 2027.1', 'Art 1A 2027.1', 'Art 1A 2027.2'],
  ]) {
    assert.deepEqual(filter([wanted, other], typed), [wanted], typed);
    assert.deepEqual(filter([other], typed), [], typed);
  }
});

test('a term, a teacher and unfinished words find all their classes', () => {
  const titles = ['Física 7A 2027.1', 'Biofísica 7 B 2027S1'];
  for (const typed of ['', '7', '2027', '202', 'fisica', 'fis 2027', 'prado 7']) {
    assert.deepEqual(filter(titles, typed), titles, typed);
  }
  assert.deepEqual(filter(titles, '2028'), []);
});
