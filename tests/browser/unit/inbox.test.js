import './navigator.js';

import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate as settled } from 'node:timers/promises';

import { suggest } from '../../../bulletin/roles/web/page/features/composer/suggestions.js';
import { badgeDrawing } from '../../../bulletin/roles/web/page/features/inbox/badges.js';
import { EVERYTHING, MENTIONS, MUTED } from '../../../bulletin/roles/web/page/model/levels.js';
import { missedInChannel, missedInPrivate } from '../../../bulletin/roles/web/page/features/composer/reach.js';
import { MentionTally } from '../../../bulletin/roles/web/page/state/unread/tally.js';
import { MentionWatcher } from '../../../bulletin/roles/web/page/state/unread/watcher.js';
import { setDisplayNames } from '../../../bulletin/roles/web/page/model/names/directory.js';

const PEOPLE = new Set(['ana', 'bia', 'caio']);
setDisplayNames(Object.fromEntries([...PEOPLE].map((user) => [user, user])));

const post = (seq, message, more = {}) => ({ type: 'channel', channel: 'geral', user: 'bia', seq, message, ...more });

/** Returns ana's watcher of a channel at this level. The board answers that `onBoard` are for her. */
function watch(t, level, onBoard = []) {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const { mock } = t.mock.method(globalThis, 'fetch', async () => ({ ok: true, json: async () => ({ channels: [{ channel: 'geral', mentions: onBoard }] }) }));
  const board = { user: 'ana', channels: new Map([['geral', 1]]), threaded: new Set(), setUncounted() {}, mayHaveUnread: () => true, level: () => level, mentions: new MentionTally('ana', PEOPLE) };
  const notified = [];
  const watcher = new MentionWatcher(board, { repliedTo() {}, notify: ({ seq }) => notified.push(seq), changed() {} });
  const requestsAfter = async (duration) => {
    t.mock.timers.tick(duration);
    await settled();
    return mock.callCount();
  };
  return { watcher, notified, requestsAfter, count: () => board.mentions.countAfter('geral', 0) };
}

const CONVERSATION = [
  post(1, '@ana, a note to myself', { user: 'ana' }),
  post(2, 'hello'),
  post(3, 'hi @ana'),
  post(4, 'yes', { responde: 1 }),
  post(5, 'no', { responde: 2 }),
  post(6, '@all', { todos: true }),
  post(7, '@all without permission'),
];

test("the board's list of mentions counts, whatever the text says", (t) => {
  const { watcher, notified } = watch(t, MENTIONS);
  watcher.arrived(post(1, '@Old Name', { mencoes: ['ana'] }));
  watcher.arrived(post(2, '@ana maria', { mencoes: ['maria'] }));
  watcher.arrived(post(3, '@todos', { mencoes: [], todos: true }));
  assert.deepEqual(notified, [1, 3]);
});

for (const [level, expected] of [[EVERYTHING, [2, 3, 4, 5, 6, 7]], [MENTIONS, [3, 4, 6]], [MUTED, []]]) {
  test(`the level ${level} decides which live posts notify, without a request`, async (t) => {
    const { watcher, notified, requestsAfter } = watch(t, level);
    for (const each of CONVERSATION) watcher.arrived(each);
    assert.equal(await requestsAfter(60000), 0);
    assert.deepEqual(notified, expected);
  });
}

test('edits and deletions change the count, and notify nobody', (t) => {
  const { watcher, notified, count } = watch(t, MENTIONS);
  for (const each of CONVERSATION) watcher.arrived(each);
  const counts = [post(2, 'hello @ana', { editada: 1 }), post(3, 'hi', { editada: 1 }), post(4, '', { deleted: true, responde: 1 })].map((each) => {
    watcher.judge(each);
    return count();
  });
  assert.deepEqual(counts, [4, 3, 2]);
  assert.deepEqual(notified, [3, 4, 6]);
});

test('a hundred replies to posts that the page never saw share one request', async (t) => {
  const { watcher, notified, requestsAfter, count } = watch(t, MENTIONS, [150]);
  for (let seq = 101; seq <= 200; seq += 1) watcher.arrived(post(seq, 'agreed', { responde: seq - 100 }));
  assert.equal(await requestsAfter(3000), 1);
  assert.equal(await requestsAfter(60000), 1);
  assert.deepEqual([notified, count()], [[150], 1]);
});

test('a reply that begins with another name is checked, but later', async (t) => {
  const { watcher, notified, requestsAfter } = watch(t, MENTIONS, [9]);
  watcher.arrived(post(9, '@caio look', { responde: 1 }));
  assert.deepEqual([await requestsAfter(20000), await requestsAfter(10000), notified], [0, 1, [9]]);
});

test('an answer of the board does not undo what happened while it was on its way', async () => {
  const tally = new MentionTally('ana', PEOPLE);
  await tally.load(async () => {
    tally.judge(post(2, '', { deleted: true }));
    tally.judge(post(3, '@ana'));
    return [{ channel: 'geral', mentions: [1, 2] }];
  });
  assert.deepEqual([1, 2, 3].map((seq) => tally.has(post(seq))), [true, false, true]);
  assert.equal(tally.countAfter('geral', 1), 1);
});

test('a bare @ offers those who wrote last, and @all to those who may use it', () => {
  const offered = (before, people, mayMentionAll = true) =>
    suggest(before, { people: () => people, recent: () => ['ana maria', 'hook'], mayMentionAll: () => mayMentionAll }).suggestions.map(({ text }) => text);
  assert.deepEqual(offered('hi @', ['ana', 'ana maria']), ['@ana maria', '@ana', '@all']);
  assert.deepEqual(offered('@ana', ['ana', 'ana maria']), ['@ana', '@ana maria']);
  assert.deepEqual(offered('@', ['ana'], false), ['@ana']);
  assert.deepEqual(offered('@', [...'bcdefghi']).at(-1), '@all');
  assert.deepEqual(offered('@all', ['allan']), ['@all', '@allan']);
  assert.deepEqual(offered('@', ['All']), ['@All', '@todos']);
  assert.deepEqual(offered('```\n@', ['ana']), []);
});

test('a writer is told of each kind of mention that reaches nobody', () => {
  assert.deepEqual(missedInChannel({ unknown: [], unreachable: [], all_denied: false }), []);
  const sentences = missedInChannel({ unknown: ['bai'], unreachable: ['caio'], all_denied: true });
  assert.deepEqual(sentences.map((sentence) => sentence.match(/@bai|caio|@all|@todos/g).length), [1, 1, 1]);
  assert.deepEqual(missedInPrivate('@bia, `@caio`', ['ana', 'bia'], PEOPLE), []);
  assert.match(missedInPrivate('@bia, ask @Caio', ['ana', 'bia'], PEOPLE).join(), /caio/);
});

test('the favicon shows a number up to nine, a dot for other posts, or nothing', () => {
  assert.deepEqual([[3, true], [10, true], [0, true]].map((state) => badgeDrawing(...state).match(/>([^<]+)</)?.[1]), ['3', '9+', undefined]);
  assert.notEqual(badgeDrawing(0, true), '');
  assert.equal(badgeDrawing(0, false), '');
});
