// The offline copy and its database, with several tabs and a browser that drops connections.

import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate as settled } from 'node:timers/promises';

import { CROWD, load, message, newStorage, newStore, post, reply } from './page.js';

const { HomeState } = await load('state/home/home');
const { Follower, OfflineCopy, Store, database } = await load(
  'basics/database', 'state/follower', 'state/offline/copy', 'state/store',
);

/** Stands in for IndexedDB. It has only what `database` uses. */
const browser = {
  values: new Map(),
  connections: [],
  exists: false,
  dropConnections: () => browser.connections.splice(0),
  deleteDatabase: () => (browser.exists = false),
  open() {
    const { values, connections } = browser;
    const table = {
      get: (key) => ({ result: structuredClone(values.get(key)) }),
      put: (value, key) => (value instanceof Blob // as in a private tab of Safari
        ? { error: new DOMException('Error preparing Blob', 'UnknownError') }
        : values.set(key, structuredClone(value))),
      delete: (key) => ({ result: values.delete(key) }),
      clear: () => ({ result: values.clear() }),
    };
    const connection = {
      transaction() {
        if (!connections.includes(connection)) throw new DOMException('closing', 'InvalidStateError');
        const transaction = { objectStore: () => table };
        queueMicrotask(() => transaction.oncomplete());
        return transaction;
      },
    };
    const request = { result: connection };
    connections.push(connection);
    browser.exists = true;
    queueMicrotask(() => request.onsuccess());
    return request;
  },
};
Object.assign(globalThis, { indexedDB: browser, isSecureContext: true });

/** Returns a function that lets 20 s pass. The board reports `events` as changes, and has one post. */
function setUp(t, events = []) {
  browser.values.clear();
  t.mock.timers.enable({ apis: ['setTimeout', 'Date'] });
  t.mock.method(console, 'warn', () => {});
  t.mock.method(globalThis, 'fetch', async () => ({
    ok: true,
    json: async () => ({ status: 'OK', complete: true, deliveries: [{ events }], messages: [post(9)] }),
  }));
  return async () => {
    for (let step = 0; step < 4; step += 1) await settled().then(() => t.mock.timers.tick(5000));
    await settled();
  };
}

function openTab(t, { hidden = false, cursor = 'a:1' } = {}) {
  const { document } = globalThis;
  const store = newStore(9);
  const { mock } = t.mock.method(document, 'addEventListener');
  document.hidden = hidden;
  const follower = Object.assign(new Follower(store, assert.fail), { cursor });
  new OfflineCopy(store, follower, new HomeState(store));
  document.hidden = false;
  const comeToFront = mock.calls[0].arguments[1];
  mock.restore();
  store.signal({ event: 'loaded' });
  const read = (key, seq) => {
    store.recent.keep(key, { items: [post(seq)], atEnd: true });
    store.signal({ event: 'counts' });
  };
  return { store, follower, read, comeToFront };
}

/** Returns the texts or deletions of the saved posts, by their numbers. */
const saved = () => Object.fromEntries(
  [...browser.values.get('copy').places.values()]
    .flatMap(({ items }) => items.map(({ seq, deleted }) => [seq, deleted ? 'deleted' : 'text'])),
);

test('a tab in the background does not replace what was read in front', async (t) => {
  const wait = setUp(t);
  const [front, back] = [openTab(t), openTab(t, { hidden: true })];
  await wait();
  front.read('#geral', 1);
  await wait();
  back.store.signal({ event: 'counts' });
  await wait();
  assert.deepEqual(saved(), { 1: 'text' });
});

test('a tab that comes to the front keeps what another has read, less deletions', async (t) => {
  const wait = setUp(t, [{ event: 'edit', post: post(2, { deleted: true }) }]);
  const [first, second] = [openTab(t), openTab(t)];
  first.read('1#geral', 1);
  second.read('2#geral', 2);
  second.read('3#geral', 3);
  await wait();
  first.comeToFront();
  await wait();
  assert.deepEqual(saved(), { 1: 'text', 2: 'deleted', 3: 'text' });
});

test('a page that wakes up behind too many posts fills its copy again', async (t) => {
  const wait = setUp(t);
  const { store, read } = openTab(t);
  read('#geral', 1);
  await wait();
  store.apply({ event: 'stale', channel: 'geral', seq: 9 }, true);
  await wait();
  await wait();
  assert.deepEqual(saved(), { 9: 'text' });
});

test('a copy that is far behind is refilled in a crowd, and otherwise kept', async (t) => {
  const wait = setUp(t);
  openTab(t).read('#geral', 1);
  await wait();
  openTab(t, { cursor: 'a:15000' });
  await wait();
  assert.deepEqual(saved(), { 1: 'text' });
  fetch.mock.resetCalls();
  openTab(t, { cursor: 'a:30000' }).store.apply(CROWD);
  await wait();
  await wait();
  assert.deepEqual(saved(), { 9: 'text' });
  assert.deepEqual(fetch.mock.calls.filter(({ arguments: [url] }) => url.includes('changes')), []);
});

test('while the request for its changes fails, the copy stays and live posts arrive', async (t) => {
  const wait = setUp(t);
  openTab(t).read('#geral', 1);
  await wait();
  fetch.mock.mockImplementation(async () => new Response('', { status: 503 }));
  const { store, follower } = openTab(t);
  await wait();
  follower.receive({ since: 'a:1', cursor: 'a:2', events: [{ event: 'post', post: post(10) }] });
  await wait();
  assert.deepEqual([store.channels.get('geral'), saved()], [10, { 1: 'text' }]);
});

const receive = (store, ...posts) => store.applyAll(posts.map((each) => ({ event: 'post', post: each })));
const readable = (store, ...where) => store.recent.find(...where)?.items.map(({ seq }) => seq);

test('the copy replaces no answer, wherever it interrupts the load', async () => {
  const old = newStore(9);
  old.setChannels({ channels: ['geral', 'lost'], seqs: [9, 1] });
  receive(old, message(1));
  const answers = [
    (store) => store.setSettings({ privados: ['geral', 'lost'], canais: { geral: 9 }, fios: ['geral'] }),
    (store) => store.count(async () => ({ conversations: [], latest: [message(2)] })),
  ];
  for (const position of [0, 1, 2]) {
    const store = new Store('ana', newStorage());
    const restore = () => store.restore(structuredClone(old.snapshot([])));
    for (const step of [...answers.slice(0, position), restore, ...answers.slice(position)]) await step(store);
    assert.deepEqual(
      [store.secret.has('geral'), store.isThreaded('#geral'), store.exists('#lost'), store.latest.get('@bia').seq],
      [true, true, false, 2],
    );
  }
});

test('the messages of an unopened conversation are saved, and follow deletions', async (t) => {
  const wait = setUp(t);
  const { store } = openTab(t);
  await store.count(async () => ({ conversations: [], latest: [message(1)] }));
  receive(store, message(2), message(3), message(4));
  store.apply({ event: 'edit', post: { ...message(3), deleted: true } });
  await wait();
  openTab(t).store.apply({ event: 'people', people: [{ name: 'bia' }] });
  await wait();
  assert.deepEqual(saved(), { 1: 'text', 2: 'text', 3: 'deleted', 4: 'text' });
});

test('busy channels evict neither opened conversations nor private messages', () => {
  const store = newStore(9);
  store.recent.keep('#geral', { items: [post(9)], atEnd: true });
  receive(store, message(1));
  for (let n = 10; n < 500; n += 1) receive(store, post(n), post(1, { channel: `c${n}` }));
  assert.deepEqual([store.recent.places.size, readable(store, '@bia')], [31, [1]]);
  assert.deepEqual([readable(store, '#geral').length, readable(store, '#geral').at(-1)], [320, 499]);
});

test('after lost events, only the posts received since are readable', () => {
  const store = newStore(9);
  store.recent.keep('#geral', { items: [post(9)], atEnd: true });
  receive(store, message(1));
  store.applyAll([{ event: 'stale' }, { event: 'stale', channel: 'geral', seq: 20 }]);
  receive(store, message(7), post(21), post(22));
  assert.deepEqual([readable(store, '@bia'), readable(store, '#geral')], [[7], [21, 22]]);
});

test('received threads and replies are listed and readable, without a hidden gap', () => {
  const store = newStore(9);
  const listed = [post(8, { summary: { replies: 1, last: 9 } }), post(7, { summary: { replies: 0, last: 0 } })];
  store.recent.keep('0#geral', { items: listed });
  receive(store, post(10), reply(11, 10), reply(12, 8), reply(13, 7));
  const threads = store.recent.threads('#geral').map((root) => readable(store, '#geral', root.seq, root));
  assert.deepEqual(threads, [[10, 11], [12], [7, 13]]);
});

test('a file is stored and found although the browser has dropped the connection', async (t) => {
  setUp(t);
  browser.dropConnections();
  assert.ok(await database.set('photo', 'bytes'));
  browser.dropConnections();
  assert.equal(await database.get('photo'), 'bytes');
});

test('a file that the browser drops from a completed transaction is not reported as stored', async (t) => {
  setUp(t);
  assert.equal(await database.set('photo', new Blob(['bytes'])), false);
});

test('a database that never opens is given up', async (t) => {
  const wait = setUp(t);
  browser.dropConnections();
  t.mock.method(browser, 'open', () => ({}));
  const storing = database.set('photo', 'bytes');
  await wait();
  assert.equal(await storing, false);
});

// This comes last, since the page writes nothing afterwards.
test('a logout deletes the database, also after a dropped connection', async (t) => {
  setUp(t);
  await database.set('photo', 'bytes');
  browser.dropConnections();
  await database.wipe();
  await database.set('late', 'bytes');
  assert.deepEqual([browser.values.size, browser.exists], [0, false]);
});
