import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate as settled } from 'node:timers/promises';

import { CROWD, load, newStore, post, reply } from './page.js';

const { ThreadList } = await load('state/thread-list');

/** Mocks a board, and returns the names of the operations that it was asked. */
function mockBoard(t, answer) {
  t.mock.timers.enable({ apis: ['setTimeout', 'Date'] });
  const asked = [];
  t.mock.method(globalThis, 'fetch', async (url) => {
    const { pathname, searchParams } = new URL(url, 'http://board/');
    const operation = pathname.replace('/api/', '');
    asked.push(operation);
    const fields = Object.fromEntries(searchParams);
    return { ok: true, json: async () => ({ status: 'OK', ...(await answer(operation, fields)) }) };
  });
  return asked;
}

async function openList(t, count) {
  const asked = mockBoard(t, (operation, { before = count + 1, limit }) => {
    if (operation === 'settings') return { settings: { papel: { marta: 'dono', caio: 'membro' } } };
    const messages = Array.from({ length: Math.min(limit, before - 1) }, (_, index) => post(before - 1 - index));
    return { messages, threads: messages.map(() => ({ replies: 0, last: 0, answered: false })), more: messages.at(-1).seq > 1 };
  });
  const list = new ThreadList(newStore(count), 'geral', 'all', () => {});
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
    { post: post(10001), replies: 1, last: 10002, answered: false, waiting_since: 10001 },
    { post: post(10000, { resolved: true }), replies: 1, last: 10004, answered: true, waiting_since: 0 },
  ]);
});

test('a deleted reply that comes with the summary of its thread causes no request', async (t) => {
  const { list, after } = await openList(t, 3);
  const summary = { replies: 1, last: 4, answered: false, waiting_since: 10001 };
  assert.deepEqual(await after({ event: 'edit', post: reply(5, 3, { deleted: true }), summary }), []);
  assert.deepEqual(list.threads[0], { ...summary, post: post(3) });
});

test('many deleted replies without a summary cause one reload, which keeps the older threads that were loaded', async (t) => {
  const { list, after } = await openList(t, 80);
  await list.loadOlder();
  const deletions = [1, 2, 3].map((root) => ({ event: 'edit', post: reply(80 + root, root, { deleted: true }) }));
  assert.deepEqual(await after(...deletions), ['threads', 'settings']);
  assert.deepEqual([list.threads.length, list.hasOlder], [80, false]);
});

test('the list stays short while it is open for a long time', async (t) => {
  const { list, after } = await openList(t, 3);
  await after(...Array.from({ length: 1000 }, (_, index) => ({ event: 'post', post: post(4 + index) })));
  assert.ok(list.threads.length < 500 && list.hasOlder);
  assert.equal(list.threads[0].post.seq, 1003);
});

test('an own reply is no news, and leaves earlier replies unread', async (t) => {
  const { list, after } = await openList(t, 2);
  const { board } = list;
  await after(...[reply(3, 1, { user: board.user }), reply(4, 2), reply(5, 2, { user: board.user })].map((each) => ({ event: 'post', post: each })));
  assert.deepEqual([1, 2].map((root) => board.unread.readTo('#geral', root)), [3, 0]);
});

test('repeated reloads slow down only in a crowd, and only while their cause lasts', async (t) => {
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
  assert.ok((await reloadsIn(60, true)) > 10);
  list.board.apply(CROWD);
  assert.ok((await reloadsIn(600, true)) < 30);
  await reloadsIn(300, false);
  assert.ok((await reloadsIn(5, true)) >= 1);
});
