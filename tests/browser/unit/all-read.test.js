// The requests of "Mark everything as read".

import assert from 'node:assert/strict';
import test from 'node:test';

import { REFUSED, UNAVAILABLE, fakeBoard } from './board.js';
import { load, newStore } from './page.js';

const { markAllRead } = await load('features/sidebar/all-read');

/** Marks 600 unread channels as read, of which 400 have a marked thread. Returns the counts of the writes. */
async function clear(t, { answer = {}, waiting = [] }) {
  const board = fakeBoard(t, { set: {}, mark_read: () => answer });
  const store = Object.assign(newStore(0), { isLoaded: true, settings: { canais: {} } });
  store.channels.clear();
  for (let number = 0; number < 600; number += 1) {
    store.channels.set(`c${number}`, 2);
    store.threaded.add(`c${number}`);
    if (number < 400) store.unread.setMarked(`#c${number}`, 1, true);
  }
  const counts = { mark_read: 0, set: 0, outbox: 0 };
  const sender = {
    hooks: { changed() {} },
    outbox: { changes: () => waiting },
    setThreadUnread: () => (counts.outbox += 1),
  };
  await markAllRead(store, sender);
  const requests = board.take();
  for (const { operation } of requests) counts[operation] += 1;
  assert.deepEqual([store.unread.positions.unsaved(), store.unread.totals().count], [[], 0]);
  return { counts, first: requests[0] };
}

test('all positions and marks share a few writes', async (t) => {
  const { counts, first } = await clear(t, {});
  assert.deepEqual(counts, { mark_read: 2, set: 0, outbox: 0 });
  assert.deepEqual([first.unmark, first.positions.split('\n')[0]], [true, '- 0 2 c0']);
});

for (const answer of [REFUSED, UNAVAILABLE]) {
  test(`nothing is lost if the shared write fails with ${answer.erro}`, async (t) => {
    const { counts } = await clear(t, { answer });
    assert.deepEqual([counts.set, counts.outbox], [600, 400]);
  });
}

test('a removal stays behind a mark that waits in the outbox', async (t) => {
  const { counts } = await clear(t, { waiting: [{ markedRoot: 1 }] });
  assert.deepEqual(counts, { mark_read: 2, set: 0, outbox: 400 });
});
