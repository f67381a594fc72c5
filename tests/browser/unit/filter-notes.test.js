// What a search says about its filters.

import assert from 'node:assert/strict';
import test from 'node:test';

import { load } from './page.js';

const { filterNotes } = await load('features/inbox/filter-notes');

/** Returns the filter that each note names. */
const named = (...args) => filterNotes(...args).map((note) => note.match(/\u2068(.*)\u2069/)[1]);

test('a search without results points to its first excluded word', () => {
  const filters = ['-from:ana', '-jar', '-verbose'].map((filtro) => ({ filtro }));
  assert.deepEqual(named(filters, true), ['-jar']);
  assert.deepEqual(named(filters, false), []);
});

test('a known problem gets a note, and an unknown one does not', () => {
  const filters = [{ filtro: '-jar', problema: 'atualizacao_pendente' }, { filtro: 'in:x', problema: 'new' }];
  assert.deepEqual(named(filters, false), ['-jar']);
});
