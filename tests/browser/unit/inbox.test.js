import assert from 'node:assert/strict';
import test from 'node:test';

import { suggest } from '../../../bulletin/roles/web/page/features/composer/suggestions.js';
import { badgeDrawing } from '../../../bulletin/roles/web/page/features/inbox/badges.js';
import { missedInChannel, missedInPrivate } from '../../../bulletin/roles/web/page/features/composer/reach.js';
import { setDisplayNames } from '../../../bulletin/roles/web/page/model/names/directory.js';
import { findTeachersIn } from '../../../bulletin/roles/web/page/model/names/teachers.js';

const PEOPLE = new Set(['ana', 'bia', 'caio']);
setDisplayNames(Object.fromEntries([...PEOPLE].map((user) => [user, user])));

test('a bare @ offers those who wrote last, and @all to those who may use it', () => {
  const offered = (before, people, mayMentionAll = true) =>
    suggest(before, { people: () => people, recent: () => ['ana maria', 'hook'], mayMentionAll: () => mayMentionAll }).suggestions.map(({ text }) => text);
  assert.deepEqual(offered('hi @', ['ana', 'ana maria']), ['@ana maria', '@ana', '@all']);
  assert.deepEqual(offered('@ana', ['ana', 'ana maria']), ['@ana', '@ana maria']);
  assert.deepEqual(offered('@Zé sim', ['Zé', 'Zé Simões']), []);
  assert.deepEqual(offered('@', ['ana'], false), ['@ana']);
  assert.deepEqual(offered('@', [...'bcdefghi']).at(-1), '@all');
  assert.deepEqual(offered('@all', ['allan']), ['@all', '@allan']);
  assert.deepEqual(offered('@', ['All']), ['@All', '@todos']);
  assert.deepEqual(offered('```\n@', ['ana']), []);
});

test('guests from outside a channel are offered after the colleagues', (t) => {
  const profiles = new Map(['sa', 'sam', 'sid'].map((name) => [name, { guest: true }]));
  findTeachersIn({ settings: {}, profiles });
  t.after(() => findTeachersIn(undefined));
  const people = () => ['sa', 'sam', 'sara', 'sid'];
  const sources = { people, members: () => ['sid'], recent: () => [], mayMentionAll: () => false };
  const offered = (before) => suggest(before, sources).suggestions.map(({ user }) => user);
  assert.deepEqual([offered('@s'), offered('@sa')], [['sid', 'sara', 'sa', 'sam'], ['sa', 'sara', 'sam']]);
});

test('a writer is told of each kind of mention that reaches nobody', () => {
  assert.deepEqual(missedInChannel({ unknown: [], unreachable: [], all_denied: false }), []);
  const sentences = missedInChannel({ unknown: ['bai'], unreachable: ['caio'], all_denied: true });
  assert.deepEqual(sentences.map((sentence) => sentence.match(/@bai|caio|@all|@todos/g).length), [1, 1, 1]);
  assert.deepEqual(missedInPrivate('@bia, `@caio`', ['ana', 'bia'], PEOPLE), []);
  assert.match(missedInPrivate('@bia, ask @Caio', ['ana', 'bia'], PEOPLE).join(), /caio/);
  assert.match(missedInPrivate('ask @zé sá', ['Zé'], new Set(['Zé', 'Zé Sá'])).join(), /Zé Sá/);
});

test('the favicon shows a number up to nine, a dot for other posts, or nothing', () => {
  assert.deepEqual([[3, true], [10, true], [0, true]].map((state) => badgeDrawing(...state).match(/>([^<]+)</)?.[1]), ['3', '9+', undefined]);
  assert.notEqual(badgeDrawing(0, true), '');
  assert.equal(badgeDrawing(0, false), '');
});
