import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { setImmediate as settled } from 'node:timers/promises';

import { REFUSED, UNAVAILABLE, fakeBoard } from './board.js';
import { CROWD, load, newStore, post, reply } from './page.js';

const { ThreadList, ago, countReply, firstSummary, isUnconfirmed, promptFor } =
  await load('state/thread-list', 'model/ago', 'model/questions');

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

async function openList(t, count, view = 'all') {
  const asked = mockBoard(t, (operation, { before = count + 1, limit }) => {
    const messages = Array.from({ length: Math.min(limit, before - 1) }, (_, index) => post(before - 1 - index));
    return { messages, threads: messages.map(() => ({ replies: 0, last: 0, answered: false })), more: messages.at(-1).seq > 1 };
  });
  const store = newStore(count);
  store.threaded.add('Área 1');
  const list = new ThreadList(store, 'Área 1', view, () => {});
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

test('a list of 10,000 threads opens with one request, and new threads, replies and resolutions cause none', async (t) => {
  const { list, asked, after } = await openList(t, 10000);
  assert.equal(asked.length, 1);
  const posts = [post(10001), reply(10002, 10001, { user: 'Caíque' }), reply(10002, 10001, { user: 'Caíque' }), reply(10003, 7), reply(10004, 10000, { user: 'marta', staff: true })];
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
  assert.deepEqual(await after(...deletions), ['threads']);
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
  assert.deepEqual([1, 2].map((root) => board.unread.readTo('#Área 1', root)), [3, 0]);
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

test('the queue follows the summaries in events, and reloads only if one is missing', async (t) => {
  const { list, after } = await openList(t, 100, 'unanswered');
  const summary = (since) => ({ replies: 2, last: 102, answered: true, waiting_since: since });
  assert.deepEqual(await after(
    { event: 'post', post: reply(102, 7), question: post(7), summary: summary(102) },
    { event: 'post', post: reply(103, 8) },
    { event: 'edit', post: post(99), summary: summary(99) },
  ), []);
  assert.deepEqual(list.threads.map((thread) => [thread.post.seq, thread.replies]), [[99, 2], [7, 2]]);
  const outdated = { event: 'post', post: reply(104, 8), outdated: true };
  for (const change of [outdated, { event: 'edit', post: post(99) }]) {
    assert.ok((await after(change)).includes('unanswered'));
  }
});

test('a post whose event was sent while the channel had no threads gets its state from the board', async (t) => {
  // Marta is staff, but such an event doesn't say so.
  const threads = [];
  const asked = mockBoard(t, () => ({
    messages: threads.map(({ seq }) => post(seq, { user: 'marta' })), threads, more: false, moderators: ['marta'],
  }));
  const store = newStore(0);
  store.threaded.add('Área 1');
  const list = new ThreadList(store, 'Área 1', 'all', () => {});
  store.onChange((change) => list.follow(change));
  const announce = () => {
    threads.unshift({ seq: threads.length + 1, replies: 0, last: 0, answered: false, waiting_since: 0 });
    store.apply({ event: 'post', post: post(threads.length, { user: 'marta' }) });
  };
  const setThreaded = (fios) =>
    store.apply({ event: 'channel', channel: 'Área 1', seq: threads.length, settings: { fios } });
  const waiting = async () => {
    await settled();
    t.mock.timers.tick(60000);
    await settled();
    return list.threads.map((thread) => thread.waiting_since);
  };
  await settled();
  announce(); // a batch has its posts before the change of the channel
  setThreaded(false);
  assert.deepEqual(await waiting(), [0]);
  announce();
  setThreaded(true);
  assert.deepEqual(await waiting(), [0, 0]);
  asked.length = 0;
  setThreaded(true);
  await waiting();
  assert.deepEqual(asked, []);
});

test('a list of one old thread follows only that thread', async (t) => {
  const { list, after } = await openList(t, 100, 7);
  const posts = [post(101), reply(102, 8), reply(103, 7)];
  assert.deepEqual(await after(...posts.map((each) => ({ event: 'post', post: each }))), []);
  assert.deepEqual(list.threads.map((thread) => [thread.post.seq, thread.last]), [[7, 103]]);
});

const channelEvent = (more) =>
  ({ event: 'channel', channel: 'Área 1', settings: { fios: true, papel: { marta: 'dono' } }, ...more });

test('a list is read again only if it may have missed something', async (t) => {
  const { list, after } = await openList(t, 60);
  for (const [changes, isRead] of [
    [[{ event: 'loaded' }], false],
    [[{ event: 'loading' }, { event: 'loaded' }], true],
    [[{ event: 'stale', channel: 'Área 1 B' }, { event: 'loaded' }], false],
    [[{ event: 'stale', channel: 'Área 1' }, { event: 'loaded' }], true],
    [[{ event: 'reloaded', streams: ['Área 1 B'] }], false],
    [[{ event: 'reloaded', streams: ['', 'Área 1'] }], true],
    [[channelEvent()], false],
    [[channelEvent({ importado_ate: 5 })], true],
    [[channelEvent({ importado_ate: 5 })], false],
    [[channelEvent({ settings: { fios: true, papel: { eva: 'dono' } } })], false],
    [[channelEvent({ importado_ate: 9, channel: 'Área 1 B' })], false],
    [[{ event: 'post', post: post(61, { responde: 3 }) }], true],
    [[{ event: 'post', post: post(61, { responde: 3, channel: 'Área 1 B' }) }], false],
    [[{ event: 'post', post: reply(62, 61) }], true], // its root was deleted
    [[{ event: 'edit', post: reply(61, 3, { deleted: true }) }], false],
    [[{ event: 'edit', post: post(61, { responde: 3, deleted: true }) }], true],
    [[{ event: 'edit', post: post(60, { deleted: true, channel: 'Área 1 B' }) }], false],
  ]) assert.equal((await after(...changes)).includes('threads'), isRead, JSON.stringify(changes));
  assert.equal(list.threads.length, 50);
});

test("an event's summary replaces a thread's, and brings a reopened question back", async (t) => {
  const { list, after } = await openList(t, 3, 'open');
  const summary = { replies: 7, last: 9, answered: true, waiting_since: 9 };
  assert.deepEqual(await after(
    { event: 'post', post: reply(9, 2), summary },
    { event: 'edit', post: post(3, { resolved: true }) },
    { event: 'edit', post: post(1, { deleted: true }) },
    { event: 'post', post: reply(10, 5) },
    { event: 'edit', post: post(4), summary },
  ), []);
  assert.deepEqual(list.threads, [{ ...summary, post: post(4) }, { ...summary, post: post(2) }]);
});

test('a list loses expired threads, and deleted ones unless they have replies', async (t) => {
  const { list, after } = await openList(t, 60);
  const listed = () => [list.threads.map((thread) => thread.post.seq), list.hasOlder];
  await after(channelEvent({ apagado_ate: 10 }));
  assert.equal(list.hasOlder, true);
  await after(channelEvent({ apagado_ate: 57 }), { event: 'post', post: reply(61, 59) },
    ...[59, 60].map((seq) => ({ event: 'edit', post: post(seq, { deleted: true }) })));
  assert.deepEqual([listed(), list.threadAt(60).post.deleted], [[[59, 58], false], true]);
});

test('a list retries until it is closed, ignores a refusal, and shows its copy while offline', async (t) => {
  const page = { messages: [post(2), post(1)], threads: [{ replies: 3, last: 9 }, {}], moderators: [] };
  const [board, store] = [fakeBoard(t, { threads: page }), newStore(9)];
  const open = (view = 'all') => new ThreadList(store, 'Área 1', view, () => {});
  open();
  await board.pass();
  board.answers.threads = { ...page, messages: [] };
  open('open');
  await board.pass();
  board.answers.threads = REFUSED;
  const refused = open();
  await board.pass(10, 10);
  board.answers.threads = UNAVAILABLE;
  const list = open();
  await board.pass(2, 2);
  list.close();
  await board.pass(30, 3);
  assert.deepEqual([board.take().length, refused.isLoaded, list.isLoaded, list.threads], [5, false, false, []]);
  store.isOffline = true;
  assert.deepEqual(list.threads.map((thread) => [thread.post.seq, thread.replies]), [[2, 3], [1, 0]]);
});

test('the state decides what the asker is told, and whether the staff have something to confirm', () => {
  const [staff, classmate] = [reply(2, 1, { user: 'marta', staff: true }), reply(2, 1, { user: 'Caíque' })];
  for (const [fields, summary, answer, ...expected] of [
    [{}, { answered: true }, staff, 'didItAnswer', false],
    [{}, { answered: true, waiting_since: 1 }, staff, 'isWaiting', false],
    [{}, { waiting_since: 1 }, classmate, 'didItAnswer', true],
    [{}, { waiting_since: 1 }, undefined, 'isWaiting', true],
    [{ resolved: true }, {}, classmate, 'isResolved', true],
    [{ resolved: true, accepted_by: 'asker' }, { answered: true }, classmate, 'isResolved', true],
    [{ resolved: true, accepted_by: 'staff' }, {}, classmate, 'isResolved', false],
  ]) {
    const thread = { post: post(1, fields), replies: 1, ...summary };
    assert.deepEqual([promptFor(thread, answer), isUnconfirmed(thread)], expected);
  }
});

test('the page counts replies as the board does, whoever is staff today', () => {
  const cases = JSON.parse(readFileSync(new URL('../../support/question_cases.json', import.meta.url)));
  for (const { posts, ...expected } of cases) {
    const [question, ...replies] = posts.map((author, index) =>
      post(index + 1, { user: author.split(' ')[0], staff: author.endsWith('as staff') }));
    const thread = { post: question, ...firstSummary(question) };
    for (const each of replies) countReply(thread, each);
    assert.deepEqual({ answered: thread.answered, waiting_since: thread.waiting_since }, expected, `${posts}`);
  }
});

test('an age is rounded down to its largest unit, and is never negative', () => {
  const ages = [-90, 59, 60, 3599, 3600, 7300, 86400, 30 * 86400 - 1];
  assert.deepEqual(ages.map((age) => ago(5, 5 + age).replace(/\D/g, '')), ['', '', '1', '59', '1', '2', '1', '29']);
  assert.equal(new Set([60, 3600, 86400].map((age) => ago(0, age))).size, 3);
  const time = Date.UTC(2026, 5, 15) / 1000;
  assert.match(ago(time, time + 30 * 86400), /26/);
});
