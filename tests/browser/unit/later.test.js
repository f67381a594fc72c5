// Saved posts and reminders: which requests a change causes, and what unsaving keeps.

import assert from 'node:assert/strict';
import test from 'node:test';

import { UNAVAILABLE, fakeBoard, range } from './board.js';
import { load, newStore } from './page.js';

const { SavedPosts, findRecurred, readLater, reminderOf, restoring, splitReminder } =
  await load('features/later/saved-posts', 'features/later/saving', 'features/later/sent', 'state/later');

const channel = 'Área 1';
const item = (seq) => ({ channel, seq, number: 10 * seq });

/** Returns a list of 600 saved posts that has been read. */
async function longList(t) {
  const items = range(1, 600).reverse().map(item);
  const board = fakeBoard(t, {
    saved: ({ before, limit }) => {
      const earlier = items.filter(({ number }) => number < Number(before));
      const saved = earlier.slice(0, Number(limit)).map((each) => ({ ...each, post: { seq: each.seq } }));
      return { saved, more: saved.length < earlier.length };
    },
  });
  const store = newStore(600);
  const posts = new SavedPosts(store);
  await posts.update(items);
  assert.ok(items.every((each) => posts.get(each).post.seq === each.seq));
  board.take();
  const requestsAfter = async (change) => {
    posts.expire(change);
    await posts.update(items);
    return board.take().length;
  };
  return { board, store, items, posts, requestsAfter };
}

test('a change reads only the saved posts that it may concern', async (t) => {
  const { store, items, requestsAfter } = await longList(t);
  items.splice(300, 1);
  for (const event of ['settings', 'channels', 'later']) assert.equal(await requestsAfter({ event }), 0);
  assert.equal(await requestsAfter({ event: 'channel', channel: 'other' }), 0);
  assert.equal(await requestsAfter({ event: 'edit', post: { channel, seq: 7 } }), 1);
  store.channels.delete(channel);
  assert.equal(await requestsAfter({ event: 'settings' }), 6);
});

test('a failed read is made again', async (t) => {
  const { board, items, posts, requestsAfter } = await longList(t);
  const { saved } = board.answers;
  board.answers.saved = UNAVAILABLE;
  await assert.rejects(requestsAfter({ event: 'edit', post: { channel, seq: 7 } }));
  board.answers.saved = saved;
  board.take();
  await posts.update(items);
  assert.equal(board.take().length, 1);
});

test('a reminder can be restored after unsaving, but not after it was cancelled or is past', async (t) => {
  const [unsaved, cancelled] = [item(1), item(2)];
  const scheduled = [unsaved, cancelled].map((about) => ({ about, at: 60, message: 'Read\nReminder: #a/1' }));
  const board = fakeBoard(t, { later: { saved: [cancelled, unsaved], scheduled } });
  const store = newStore(2);
  await readLater(store);
  board.answers.later = { saved: [cancelled], scheduled: [] };
  await readLater(store);
  const { at, message } = restoring(reminderOf(store, unsaved));
  assert.deepEqual([at, message, reminderOf(store, cancelled)], [60, 'Read', undefined]);
  await board.pass(60);
  assert.equal(reminderOf(store, unsaved), undefined);
});

test('only the last line of a post’s reminder is its link', () => {
  for (const [about, message, note] of [
    [item(1), 'Reminder: https://board/#a/1', ''],
    [item(1), 'See #b/2\n\nsoon\nLembrete: #@Z%C3%A9/1', 'See #b/2\n\nsoon'],
    [item(1), 'It has lost its link', 'It has lost its link'],
    [undefined, 'See #b/2', 'See #b/2'],
  ]) assert.equal(splitReminder({ about, message }).note, note);
});

test('a dialog finds the post that its weekly entry has sent meanwhile, but not last week’s', async (t) => {
  const store = newStore(2);
  const entry = { number: 5, channel, message: 'Stand-up', at: 60, weekly: true };
  const post = (seq, recebido) =>
    ({ type: 'channel', channel, user: store.user, message: entry.message, clock: 5 + seq, seq, recebido });
  const board = fakeBoard(t, { history: { messages: [post(1, 0)] } });
  assert.equal(await findRecurred(store, entry), undefined);
  await board.pass(61);
  assert.equal(await findRecurred(store, entry), undefined);
  board.answers.history = { messages: [post(1, 0), post(2, 60)] };
  assert.equal((await findRecurred(store, entry)).seq, 2);
});
