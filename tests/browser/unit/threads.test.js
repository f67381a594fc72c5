import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate as settled } from 'node:timers/promises';

import './navigator.js';

Object.assign(globalThis, { window: {}, location: new URL('http://board/'), document: { cookie: '' } });
const page = '../../../bulletin/roles/web/page/';
const [{ Store }, { MentionWatcher }, { ThreadList }, { LIST, POSITIONS_MAX }] = await Promise.all(
  ['state/store.js', 'state/unread/watcher.js', 'state/thread-list.js', 'state/unread/thread-marks.js'].map((name) => import(page + name)));

const NAME = '#duvidas';
const post = (seq, more = {}) => ({ type: 'channel', channel: 'duvidas', user: 'bia', seq, message: 'text', ...more });
const reply = (seq, thread, more = {}) => post(seq, { responde: thread, thread, ...more });

let browsers = 0;

/** Returns the store of a browser that has not seen the board before. Unless `settings` say otherwise, the whole channel is unread. */
function newStore(last, settings = {}, unread = []) {
  const store = new Store(`ana${++browsers}`);
  store.setSettings({ fios: ['duvidas'], novos: ['duvidas'], ...settings });
  store.setChannels({ channels: ['duvidas'], seqs: [last] }, unread);
  return store;
}

/** Mocks a board, and returns the names of the operations that it was asked. */
function mockBoard(t, answer) {
  t.mock.timers.enable({ apis: ['setTimeout', 'Date'] });
  const asked = [];
  t.mock.method(globalThis, 'fetch', async (url) => {
    const { pathname, searchParams } = new URL(url, 'http://board/');
    const operation = pathname.replace('/api/', '');
    asked.push(operation);
    return { ok: true, json: async () => answer(operation, Object.fromEntries(searchParams)) };
  });
  return asked;
}

async function openList(t, count) {
  const asked = mockBoard(t, (operation, { before = count + 1, limit }) => {
    if (operation === 'settings') return { settings: { papel: { marta: 'dono', caio: 'membro' } } };
    const messages = Array.from({ length: Math.min(limit, before - 1) }, (_, index) => post(before - 1 - index));
    return { messages, threads: messages.map(() => ({ replies: 0, last: 0, participants: [], answered: false })), more: messages.at(-1).seq > 1 };
  });
  const list = new ThreadList(newStore(count), 'duvidas', false, () => {});
  const after = async (...changes) => {
    asked.length = 0;
    for (const change of changes) list.follow(change);
    await settled();
    t.mock.timers.tick(60000);
    await settled();
    return asked;
  };
  await settled();
  return { list, asked, after };
}

test('a list of 10,000 threads opens with two requests, and new threads, replies and resolutions cause none', async (t) => {
  const { list, asked, after } = await openList(t, 10000);
  assert.equal(asked.length, 2);
  const posts = [post(10001), reply(10002, 10001, { user: 'caio' }), reply(10002, 10001, { user: 'caio' }), reply(10003, 7), reply(10004, 10000, { user: 'marta' })];
  const edits = [post(10000, { resolved: true }), post(7, { resolved: true }), post(7), reply(10002, 10001)];
  assert.deepEqual(await after(...posts.map((each) => ({ event: 'post', post: each })), ...edits.map((each) => ({ event: 'edit', post: each }))), []);
  assert.deepEqual(list.threads.slice(0, 2), [
    { post: post(10001), replies: 1, last: 10002, participants: ['caio'], answered: false },
    { post: post(10000, { resolved: true }), replies: 1, last: 10004, participants: ['marta'], answered: true },
  ]);
});

test('a deleted reply that comes with the summary of its thread causes no request', async (t) => {
  const { list, after } = await openList(t, 3);
  const summary = { replies: 1, last: 4, participants: ['caio'], answered: false };
  assert.deepEqual(await after({ event: 'edit', post: reply(5, 3, { deleted: true }), summary }), []);
  assert.deepEqual(list.threads[0], { ...summary, post: post(3) });
});

test('many deleted replies without a summary cause one reload, which keeps the older threads that were loaded', async (t) => {
  const { list, after } = await openList(t, 80);
  await list.loadOlder();
  const deletions = [1, 2, 3].map((root) => ({ event: 'edit', post: reply(80 + root, root, { deleted: true }) }));
  assert.deepEqual(await after(...deletions), ['settings', 'threads']);
  assert.deepEqual([list.threads.length, list.hasOlder], [80, false]);
});

test('the list stays short while it is open for a long time', async (t) => {
  const { list, after } = await openList(t, 3);
  await after(...Array.from({ length: 1000 }, (_, index) => ({ event: 'post', post: post(4 + index) })));
  assert.ok(list.threads.length < 500 && list.hasOlder);
  assert.equal(list.threads[0].post.seq, 1003);
});

test('the list marks first posts as read unless they are for the user, and a thread all its posts', () => {
  const store = newStore(0, { canais: {}, seguindo: { 'duvidas 1': 1 } });
  const posts = [post(1), reply(2, 1), post(3, { mencoes: [store.user] }), reply(4, 3)];
  for (const each of posts) {
    store.apply({ event: 'post', post: each });
    store.mentions.judge(each);
  }
  const state = () => [store.unread(NAME), store.calls(NAME), posts.filter((each) => store.hasRead(each, NAME)).map(({ seq }) => seq)];
  assert.deepEqual(state(), [4, 2, []]);
  store.seeThread('duvidas', LIST, 4);
  assert.deepEqual(state(), [2, 2, [1]]);
  assert.deepEqual(store.mentions.rootsAfter('duvidas', 0), [1, 3]);
  store.seeThread('duvidas', 3, 3);
  store.seeThread('duvidas', 1, 2);
  assert.deepEqual(state(), [0, 0, [1, 2, 3]]);
  assert.deepEqual(store.threads.unsaved().map(({ root, seq }) => [root, seq]), [[LIST, 4], [3, 3], [1, 2]]);
  assert.equal(store.seen.size, 0);
});

test('marking everything as read includes the replies that the list has left unread', () => {
  const store = newStore(2, { canais: {}, lido_fios: { 'duvidas 0': 2 } });
  const state = () => [store.hasRead(reply(2, 1), NAME), store.mayHaveAnyUnread()];
  assert.deepEqual(state(), [false, true]);
  store.seeAll();
  assert.deepEqual(state(), [true, false]);
});

test('a browser keeps a bounded number of positions, and what was read stays read', () => {
  const roots = Array.from({ length: POSITIONS_MAX + 3 }, (_, index) => 2 * index + 1);
  const store = newStore(2 * roots.length + 1);
  for (const root of roots) store.seeThread('duvidas', root, root + 1);
  const reloaded = new Store(store.user);
  assert.equal(reloaded.marks.inThreads().length, POSITIONS_MAX);
  assert.ok(roots.every((root) => reloaded.hasRead(reply(root + 1, root), NAME)));
  assert.equal(reloaded.hasRead(reply(2 * roots.length + 1, 1), NAME), false);
});

test('on a new device, replies for the user stay unread although no start was saved', () => {
  const store = newStore(20, { canais: {}, novos: [], seguindo: { 'duvidas 5': 5 }, lido_fios: { 'duvidas 0': 20 } }, [{ channel: 'duvidas', mentions: [9] }]);
  assert.deepEqual([reply(4, 1), reply(9, 5)].map((each) => store.hasRead(each, NAME)), [true, false]);
});

for (const level of ['mencoes', 'tudo']) {
  test(`at the level ${level}, a followed thread notifies and an unfollowed one is silent, without a request`, async (t) => {
    const asked = mockBoard(t, () => ({ channels: [] }));
    const store = newStore(3, { fios: [], avisos: { duvidas: level }, seguindo: { 'duvidas 1': 3, 'duvidas 2': 0 } });
    const notified = [];
    const watcher = new MentionWatcher(store, { repliedTo: ({ responde }) => (responde === 2 ? store.user : undefined), notify: ({ seq }) => notified.push(seq), changed() {} });
    for (const each of [reply(4, 1), reply(5, 2), reply(6, 2, { mencoes: [store.user] }), reply(7, 3)]) watcher.arrived(each);
    t.mock.timers.tick(60000);
    await settled();
    assert.deepEqual([notified, asked], [level === 'tudo' ? [4, 6, 7] : [4, 6], []]);
  });
}

test("what another device reads in a thread leaves the board's tally", async (t) => {
  const asked = mockBoard(t, () => ({ channels: [{ channel: 'duvidas', mentions: [3, 4], roots: [1, 2] }] }));
  const store = newStore(4, { canais: {}, lido_fios: { 'duvidas 0': 4 } });
  await new MentionWatcher(store, { changed() {} }).reload();
  assert.equal(store.calls(NAME), 2);
  store.apply({ event: 'thread', channel: 'duvidas', seq: 1, following: 1, read: 3 });
  assert.equal(store.calls(NAME), 1);
  assert.deepEqual([store.mentions.rootsAfter('duvidas', 0), asked], [[2], ['unread']]);
});

test('an own reply is no news, and leaves earlier replies unread', async (t) => {
  const { list, after } = await openList(t, 2);
  const { board } = list;
  await after(...[reply(3, 1, { user: board.user }), reply(4, 2), reply(5, 2, { user: board.user })].map((each) => ({ event: 'post', post: each })));
  assert.deepEqual([1, 2].map((root) => board.threadReadTo('duvidas', root)), [3, 0]);
});

test('somebody who keeps deleting replies causes fewer and fewer reloads, until they stop', async (t) => {
  const { list, asked } = await openList(t, 3);
  const reloadsIn = async (seconds, isDeleting) => {
    asked.length = 0;
    for (let second = 0; second < seconds; second += 1) {
      if (isDeleting) list.follow({ event: 'edit', post: reply(4, 1, { deleted: true }) });
      await settled();
      t.mock.timers.tick(1000);
    }
    await settled();
    return asked.filter((operation) => operation === 'threads').length;
  };
  assert.ok((await reloadsIn(600, true)) < 30);
  await reloadsIn(300, false);
  assert.ok((await reloadsIn(5, true)) >= 1);
});
