import assert from 'node:assert/strict';
import test from 'node:test';

import { fakeBoard } from './board.js';
import { load, newStore } from './page.js';

const { CrowdCheck, findTeachersIn } = await load('features/composer/crowd', 'model/names/teachers');

const NAME = '#Área 1';

function newCheck(settings) {
  const store = newStore(0, { settings: { finalidade: 'equipe', ...settings } });
  findTeachersIn(store);
  return new CrowdCheck(store);
}

test('a team counts the people for @all and its synonyms, once while the text is typed', async (t) => {
  let requests = 0;
  fakeBoard(t, { check_mentions: () => ({ all_count: 20 + ++requests }) });
  const check = newCheck();
  assert.deepEqual([await check.count(NAME, '@all'), await check.count(NAME, '@all lunch')], [21, 21]);
  assert.equal(check.count(NAME, '`@all` and @allan'), null);
  assert.equal(await check.count(NAME, '@here'), 22);
});

test('announcements, private messages, other boards and an offline page need no count', () => {
  assert.equal(newCheck({ anuncios: ['Área 1'] }).count(NAME, '@all'), null);
  assert.equal(newCheck({ finalidade: 'escola' }).count(NAME, '@all'), null);
  const check = newCheck();
  assert.equal(check.count('@bia', '@all'), null);
  check.board.isOffline = true;
  assert.equal(check.count(NAME, '@all'), null);
});

test('a poll gets a warning above twenty people', async (t) => {
  const counts = [20, 21];
  fakeBoard(t, { check_mentions: () => ({ all_count: counts.shift() }) });
  assert.equal(await newCheck().warning(NAME, '@all'), '');
  assert.match(await newCheck().warning(NAME, '@all'), /21/);
});

test('twenty people need no question', () => {
  let isSent = false;
  newCheck().confirm(NAME, 20, () => (isSent = true));
  assert.ok(isSent);
});
