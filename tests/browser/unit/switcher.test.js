import assert from 'node:assert/strict';
import test from 'node:test';

import { bestMatch, parseFilter } from '../../../bulletin/roles/web/page/features/sidebar/match.js';

test('an exact name wins over a whole word, that over the beginning of a word, and that over the rest', () => {
  const names = ['semana-1', 'aula-análise', 'Ana Lima', 'ana', 'Ana'];
  for (; names.length; names.pop()) assert.equal(bestMatch(names, 'Ana', (name) => [name]), names.at(-1));
});

test('a leading sign is not part of the name', () => {
  assert.deepEqual([' @Ana', '#geral', 'c#'].map(parseFilter), [{ sign: '@', text: 'Ana' }, { sign: '#', text: 'geral' }, { sign: '', text: 'c#' }]);
});
