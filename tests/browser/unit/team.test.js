import assert from 'node:assert/strict';
import test from 'node:test';

import { load, newStore, post, reply } from './page.js';

const { Posts, THREADS_PER_USER_MAX, findTeachersIn, hue, nextUnread, rows, shareHues } = await load(
  'basics/text', 'features/sidebar/next-unread', 'model/names/hues', 'model/names/teachers', 'model/posts',
  'basics/limits',
);

const NAME = '#Área 1';

function folded(items, readTo = null) {
  const posts = Object.assign(new Posts(), { items, staysInThread: ({ responde }) => Boolean(responde) });
  return rows(posts, { me: 'Zé Sá', readTo, waiting: [] }).filter(({ kind }) => kind !== 'day')
    .map(({ key, thread }) => (thread ? [thread.replies.map(({ seq }) => seq), thread.through] : key));
}

test('a run of replies has a line for each thread, and a line never reads the replies of a later one', () => {
  const items = [post(1), post(2), reply(3, 1), reply(4, 1), reply(5, 2), reply(6, 1), post(7), reply(8, 2)];
  assert.deepEqual(folded(items),
    ['post 1', 'post 2', [[3, 4, 6], 'post 4'], [[5], 'post 6'], 'post 7', [[8], 'post 8']]);
});

test('read and unread replies have separate lines, even if the first unread one follows an own', () => {
  const items = [reply(2, 1), reply(3, 1, { user: 'Zé Sá' }), reply(4, 1)];
  assert.deepEqual(folded(items, 2), [[[2], 'post 2'], 'new', [[3, 4], 'post 4']]);
});

test('a line keeps its key when older replies join it', () => {
  const posts = Object.assign(new Posts(), { items: [reply(5, 1)], staysInThread: () => true });
  const options = { me: 'Zé Sá', readTo: null, waiting: [] };
  const before = rows(posts, options);
  posts.older({ messages: [reply(3, 1)], more: true });
  assert.equal(rows(posts, { ...options, before }).at(-1).key, before.at(-1).key);
});

test('a line omits deleted replies, and has those that name only their parent', () => {
  const items = [reply(3, 2, { deleted: true }), post(4, { responde: 1 }), post(5, { responde: 4 })];
  assert.deepEqual(folded(items), [[[4, 5], 'post 5']]);
});

test('only on a team\'s board does a muted channel count mentions, and only those by name', () => {
  for (const [purpose, expected] of [['equipe', [2, 4]], ['escola', []]]) {
    const settings = { finalidade: purpose, avisos: { 'Área 1': 'nada' } };
    const store = newStore(3, { settings, state: { mentions: [1, 2], roots: [1, 2], named: [2] } });
    findTeachersIn(store);
    store.apply({ event: 'post', post: post(4, { mencoes: ['Zé Sá'] }), attention: 1 });
    store.apply({ event: 'post', post: post(5, { todos: true }), attention: 1 });
    assert.deepEqual([...store.unread.mentions(NAME).keys()], expected);
    assert.equal(store.unread.badge().count, expected.length);
  }
});

test('a browser that drops its oldest thread positions keeps an unopened mention unread', () => {
  const { unread } = newStore(2000, { state: { mentions: [2], roots: [2] } });
  for (let root = 3; root < THREADS_PER_USER_MAX + 10; root += 1) unread.see(NAME, root, root);
  assert.deepEqual([unread.readTo(NAME), unread.calls(NAME)], [1, 1]);
});

test('the next unread conversation wraps around, and Home follows the last', () => {
  const store = newStore(1);
  const listed = ['#a', NAME, '#z'];
  for (const step of [1, -1]) {
    for (const from of ['#a', '#z', undefined]) assert.equal(nextUnread(store, listed, from, step), NAME);
    assert.equal(nextUnread(store, listed, NAME, step), '@');
  }
});

test('twelve colleagues have twelve colours, and more share them evenly', () => {
  const users = Array.from({ length: 100 }, (_, index) => `u${index}`).filter((name) => hue(name) < 90);
  assert.equal(new Set(shareHues(users.slice(0, 12)).values()).size, 12);
  const hues = [...shareHues(users.slice(0, 18)).values()];
  assert.ok(hues.length === 18 && hues.every((each) => hues.filter((other) => other === each).length <= 2));
});

test('only a team\'s board gives a space\'s threaded channel another title', async () => {
  const { say } = await load('features/spaces/sentences');
  const [team, school, plain] = ['equipe', 'escola', undefined].map((finalidade) => {
    findTeachersIn(newStore(0, { settings: { finalidade } }));
    return [say('threads'), say('discussion')];
  });
  assert.deepEqual(school, plain);
  assert.notEqual(team[0], plain[0]);
  assert.equal(team[1], plain[1]);
});
