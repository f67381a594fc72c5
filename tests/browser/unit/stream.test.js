// The page's event stream, and what follows it, with a stand-in for the browser.

import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate as settled } from 'node:timers/promises';

const sources = [];
const shared = [];
Object.assign(globalThis, {
  window: {},
  location: new URL('http://board/'),
  document: { cookie: '' },
  addEventListener() {},
  setInterval() {},
  setTimeout: (job, delay) => delay < 4000 && setImmediate(job), // no request times out, and no poll starts
  BroadcastChannel: class {
    postMessage = (message) => shared.push(message.kind);
  },
  EventSource: class extends EventTarget {
    isOpen = true;
    constructor(url) {
      super();
      this.user = new URL(url, globalThis.location).searchParams.get('user');
      sources.push(this);
    }
    close() {
      this.isOpen = false;
    }
  },
});

const [{ Loader }, { Store }, { Stream }, { setKnownBoard }] = await Promise.all(
  ['state/loader.js', 'state/store.js', 'api/stream.js', 'state/known-users.js'].map(
    (name) => import(`../../../bulletin/roles/web/page/${name}`),
  ),
);

const USER = 'Zé Sá & Cia';

function openTab(receive = () => {}) {
  globalThis.document = new EventTarget();
  sources.length = shared.length = 0;
  const stream = new Stream(USER, receive);
  assert.equal(sources[0].user, USER);
  sources[0].onopen();
  return stream;
}

const openSources = () => sources.filter(({ isOpen }) => isOpen).length;

test('a tab that comes to the front takes the stream back', () => {
  const { tabs } = openTab();
  tabs.onmessage({ data: { kind: 'opened', born: Infinity } });
  const counts = [true, false, false].map((hidden) => {
    globalThis.document.hidden = hidden;
    globalThis.document.dispatchEvent(new Event('visibilitychange'));
    return openSources();
  });
  assert.deepEqual([counts, sources.length], [[0, 1, 1], 2]);
});

test('a tab hands its stream over before the browser freezes it', () => {
  openTab();
  globalThis.document.dispatchEvent(new Event('freeze'));
  assert.deepEqual([shared.at(-1), openSources()], ['left', 0]);
});

test('all tabs learn that the web role has lost the servers', () => {
  const received = [];
  openTab(({ kind }) => received.push(kind));
  sources[0].dispatchEvent(Object.assign(new Event('lost'), { data: '{}' }));
  assert.deepEqual([received.at(-1), shared.at(-1), openSources()], ['lost', 'lost', 1]);
});

/** Loads a page at the cursor `a:50`, reads a post, and reconnects. Returns whether the page starts anew, and the positions that it would save. */
async function reconnect(cursor, changes) {
  const answer = {
    settings: {},
    channels: ['geral'],
    seqs: [9],
    people: [],
    conversations: [],
    deliveries: [],
    ...changes,
  };
  globalThis.fetch = async () => Response.json({ status: 'OK', ...answer });
  const store = new Store('bia');
  setKnownBoard('bia', 'a');
  let isReplaced = false;
  const { follower } = new Loader(store, () => (isReplaced = true));
  await follower.receive({ since: 'a:50', cursor: 'a:50', events: [] });
  store.unread.see('#geral', 9);
  await follower.receive({ since: cursor, cursor, events: [] });
  await settled();
  return [isReplaced, store.unread.positions.unsaved().map(({ seq }) => seq)];
}

test('a page starts anew on a restored board, or one that has gone back to a copy, and saves no read position there', async () => {
  for (const cursor of ['b:70', 'a:30']) assert.deepEqual(await reconnect(cursor, { cursor, complete: false }), [true, []]);
});

test('a page goes on if only its stream is behind, or the servers have restarted', async () => {
  assert.deepEqual(await reconnect('a:30', { cursor: 'a:50', complete: true }), [false, [9]]);
  assert.deepEqual(await reconnect('a:70', { cursor: 'a:70', complete: false }), [false, [9]]);
});
