// The offline copy and its database, with several tabs and a browser that drops connections.

import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate as settled } from 'node:timers/promises';

import { range } from './board.js';
import { CROWD, load, message, newStorage, newStore, post, reply } from './page.js';

const { HomeState } = await load('state/home/home');
const { AGE_MAX_MS, Follower, OfflineCopy, Store, Uploads, cachePage, database } = await load(
  'basics/database', 'state/follower', 'state/offline/caches', 'state/offline/copy', 'state/offline/recent-posts',
  'state/store', 'state/writing/uploads',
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
      getAllKeys: () => ({ result: [...values.keys()] }),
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
  const copy = new OfflineCopy(store, follower, new HomeState(store));
  document.hidden = false;
  const comeToFront = mock.calls[0].arguments[1];
  mock.restore();
  store.signal({ event: 'loaded' });
  const read = (key, seq) => {
    store.recent.keep(key, { items: [post(seq)], atEnd: true });
    store.signal({ event: 'counts' });
  };
  return { store, follower, copy, read, comeToFront };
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
  front.read('#Área 1', 1);
  await wait();
  back.store.signal({ event: 'counts' });
  await wait();
  assert.deepEqual(saved(), { 1: 'text' });
});

test('a tab that comes to the front keeps what another has read, less deletions', async (t) => {
  const wait = setUp(t, [{ event: 'edit', post: post(2, { deleted: true }) }]);
  const [first, second] = [openTab(t), openTab(t)];
  first.read('1#Área 1', 1);
  second.read('2#Área 1', 2);
  second.read('3#Área 1', 3);
  await wait();
  first.comeToFront();
  await wait();
  assert.deepEqual(saved(), { 1: 'text', 2: 'deleted', 3: 'text' });
});

test('a page that wakes up behind too many posts fills its copy again', async (t) => {
  const wait = setUp(t);
  const { store, read } = openTab(t);
  read('#Área 1', 1);
  await wait();
  store.apply({ event: 'stale', channel: 'Área 1', seq: 9 }, true);
  await wait();
  await wait();
  assert.deepEqual(saved(), { 9: 'text' });
});

test('a copy that is far behind is refilled in a crowd, and otherwise kept', async (t) => {
  const wait = setUp(t);
  openTab(t).read('#Área 1', 1);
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
  openTab(t).read('#Área 1', 1);
  await wait();
  fetch.mock.mockImplementation(async () => new Response('', { status: 503 }));
  const { store, follower } = openTab(t);
  await wait();
  follower.receive({ since: 'a:1', cursor: 'a:2', events: [{ event: 'post', post: post(10) }] });
  await wait();
  assert.deepEqual([store.channels.get('Área 1'), saved()], [10, { 1: 'text' }]);
});

const receive = (store, ...posts) => store.applyAll(posts.map((each) => ({ event: 'post', post: each })));
const readable = (store, ...where) => store.recent.find(...where)?.items.map(({ seq }) => seq);

test('the copy replaces no answer, wherever it interrupts the load', async () => {
  const old = newStore(9);
  old.setChannels({ channels: ['Área 1', 'lost'], seqs: [9, 1] });
  receive(old, message(1));
  const answers = [
    (store) => store.setSettings({ privados: ['Área 1', 'lost'], canais: { 'Área 1': 9 }, fios: ['Área 1'] }),
    (store) => store.count(async () => ({ conversations: [], latest: [message(2)] })),
  ];
  for (const position of [0, 1, 2]) {
    const store = new Store('Zé Sá', newStorage());
    const restore = () => store.restore(structuredClone(old.snapshot([])));
    for (const step of [...answers.slice(0, position), restore, ...answers.slice(position)]) await step(store);
    assert.deepEqual(
      [store.secret.has('Área 1'), store.isThreaded('#Área 1'), store.exists('#lost'), store.latest.get('@Zé Sá Jr').seq],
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
  openTab(t).store.apply({ event: 'people', people: [{ name: 'Zé Sá Jr' }] });
  await wait();
  assert.deepEqual(saved(), { 1: 'text', 2: 'text', 3: 'deleted', 4: 'text' });
});

const DAY = 86_400;
const PERIOD = { prazo_privadas: 30, prazo_privadas_desde: 100 * DAY };

test('a private message leaves the copy by its age, once the period has taken effect', async (t) => {
  const wait = setUp(t);
  t.mock.timers.setTime(99_000 * DAY);
  const { store } = openTab(t);
  store.apply({ event: 'board', settings: PERIOD });
  receive(store, message(1), { ...message(2), recebido: 80 * DAY }, post(10));
  await wait();
  assert.deepEqual(saved(), { 1: 'text', 2: 'text', 10: 'text' });
  t.mock.timers.setTime(101_000 * DAY);
  store.signal({ event: 'counts' });
  await wait();
  assert.deepEqual(saved(), { 2: 'text', 10: 'text' });
});

test('a copy that opens offline lacks the messages that have expired since it was saved', async (t) => {
  const wait = setUp(t);
  t.mock.timers.setTime(99_000 * DAY);
  const { store } = openTab(t);
  store.apply({ event: 'board', settings: PERIOD });
  receive(store, message(1));
  await wait();
  for (const [day, expected] of [[99.5, [1]], [101, []]]) {
    t.mock.timers.setTime(1000 * day * DAY);
    const offline = new Store(store.user, newStorage());
    await new OfflineCopy(offline, new Follower(offline, assert.fail), new HomeState(offline)).restore();
    const kept = offline.recent.find('@Zé Sá Jr')?.items ?? [];
    assert.deepEqual([kept, [...offline.latest.values()]].map((posts) => posts.map(({ seq }) => seq)), [expected, expected]);
  }
});

test('busy channels evict neither opened conversations nor private messages', () => {
  const store = newStore(9);
  store.recent.keep('#Área 1', { items: [post(9)], atEnd: true });
  receive(store, message(1));
  for (let n = 10; n < 500; n += 1) receive(store, post(n), post(1, { channel: `c${n}` }));
  assert.deepEqual([store.recent.places.size, readable(store, '@Zé Sá Jr')], [31, [1]]);
  assert.deepEqual([readable(store, '#Área 1').length, readable(store, '#Área 1').at(-1)], [320, 499]);
});

test('after lost events, only the posts received since are readable', () => {
  const store = newStore(9);
  store.recent.keep('#Área 1', { items: [post(9)], atEnd: true });
  receive(store, message(1));
  store.applyAll([{ event: 'stale' }, { event: 'stale', channel: 'Área 1', seq: 20 }]);
  receive(store, message(7), post(21), post(22));
  assert.deepEqual([readable(store, '@Zé Sá Jr'), readable(store, '#Área 1')], [[7], [21, 22]]);
});

test('received threads and replies are listed and readable, without a hidden gap', () => {
  const store = newStore(9);
  const listed = [post(8, { summary: { replies: 1, last: 9 } }), post(7, { summary: { replies: 0, last: 0 } })];
  store.recent.keep('0#Área 1', { items: listed });
  receive(store, post(10), reply(11, 10), reply(12, 8), reply(13, 7));
  const threads = store.recent.threads('#Área 1').map((root) => readable(store, '#Área 1', root.seq, root));
  assert.deepEqual(threads, [[10, 11], [12], [7, 13]]);
});

test("only a channel's copy has replies beyond its 320 posts, up to 1,000 in all", () => {
  for (const [key, posts, replies, kept] of [
    ['#Área 1', 320, 100, 420],
    ['#Área 1', 321, 100, 420],
    ['#Área 1', 1, 1000, 1000],
    ['1#Área 1', 1, 400, 320],
  ]) {
    const { recent } = newStore(0);
    const last = posts + replies;
    const items = range(1, last).map((seq) => (seq <= posts ? post(seq) : reply(seq, 1)));
    recent.keep(key, { items, atStart: true, atEnd: true });
    const excerpt = recent.places.get(key);
    assert.deepEqual(excerpt.items.map(({ seq }) => seq), range(last - kept + 1, last));
    assert.equal(excerpt.atStart, kept === last);
  }
});

test('places that were received, and those that were opened, grow only without a gap', () => {
  const [opened, thread] = ['#Área 1', '1#Área 1'];
  for (const [key, items, received, expected] of [
    [opened, [post(1)], [post(1), post(2), post(4), post(3)], [[1, 2], true, false]],
    [opened, [], [post(7)], [[7], false, true]],
    [thread, [post(1)], [post(2), reply(3, 2), reply(5, 1), reply(9, 1)], [[1, 5, 9], true, true]],
    ['0#Área 1', [post(1)], [post(2)], [[1], true, true]],
    ['@Zé Sá Jr', [message(1)], [message(2, 'Caíque'), message(5)], [[1, 5], true, true]],
    [opened, range(1, 319).map((seq) => post(seq)), [post(320)], [range(1, 320), true, true]],
    [opened, range(1, 320).map((seq) => post(seq)), [post(321)], [range(2, 321), false, true]],
    [opened, range(1, 321).map((seq) => post(seq)), [], [range(2, 321), false, true]],
    [opened, null, [post(1), post(3), post(4)], [[3, 4], false, true]],
    [opened, null, range(1, 81).map((seq) => post(seq)), [range(2, 81), false, true]],
  ]) {
    const { recent } = newStore(0);
    if (items) recent.keep(key, { items, atStart: true, atEnd: true });
    for (const each of received) recent.apply({ event: 'post', post: each });
    const excerpt = recent.places.get(key);
    assert.deepEqual([excerpt.items.map(({ seq }) => seq), excerpt.atStart, excerpt.atEnd], expected);
  }
});

test('a thread is found by any of its saved posts, or else shows the post that its list has', () => {
  const store = newStore(9);
  store.recent.keep('-1#Área 1', { items: [post(3)] }); // the pins
  store.recent.keep('1#Área 1', { items: [post(1), reply(2, 1)] });
  const found = [[2], [3], [3, post(3)], [undefined]].map((where) => readable(store, '#Área 1', ...where));
  assert.deepEqual([...found, readable(store, '#Área 1 B', 2)], [[1, 2], undefined, [3], undefined, undefined]);
});

test('saved posts follow reactions, votes and edits, and a listed one keeps its summary', () => {
  const { recent } = newStore(0);
  const [about, summary] = [{ channel: 'Área 1', seq: 1 }, { replies: 1, last: 2 }];
  const enquete = { contagens: [0], votantes: 0, votos: {} };
  recent.keep('0#Área 1', { items: [post(1, { summary })] });
  recent.apply({ event: 'edit', post: post(1, { message: 'edited', enquete }) });
  recent.apply({ event: 'reactions', ...about, added: { '👍': ['Eva'] }, removed: {} });
  recent.apply({ event: 'votes', ...about, votes: { Eva: [1] } });
  assert.deepEqual(recent.threads('#Área 1'), [post(1, {
    message: 'edited', summary, reacoes: { '👍': ['Eva'] }, enquete: { contagens: [1], votantes: 1, votos: { Eva: [1] } },
  })]);
});

test('an erasure empties the saved conversations that name the person anywhere', () => {
  for (const fields of [
    { user: 'a' }, { dst: 'a' }, { mencoes: ['a'] }, { reacoes: { '👍': ['a'] } }, { enquete: { votos: { a: [1] } } },
  ]) {
    const store = newStore(0);
    store.recent.keep('#Área 1', { items: [post(1), post(2, fields)] });
    store.recent.keep('#Área 1 B', { items: [post(1)] });
    store.apply({ event: 'erased', fingerprints: [0xe40c292c] }); // FNV-1a of 'a'
    assert.deepEqual([readable(store, '#Área 1'), readable(store, '#Área 1 B')], [undefined, [1]]);
  }
});

test("a visit opens from the copy, but another user's, an outdated or an expired one is deleted", async (t) => {
  const wait = setUp(t);
  openTab(t).read('#Área 1', 1);
  await wait();
  const copy = browser.values.get('copy');
  const asGuestFor = (seconds) => {
    const state = structuredClone(copy.state);
    state.fields.settings.visitante_ate = Date.now() / 1000 + seconds;
    return { state };
  };
  for (const [changes, isUsed] of [
    [asGuestFor(1), true],
    [asGuestFor(-1), false],
    [{ savedAt: Date.now() - AGE_MAX_MS + 1 }, true],
    [{ savedAt: Date.now() - AGE_MAX_MS }, false],
    [{ user: 'Zé Sá Jr' }, false],
    [{ format: 1 }, false],
  ]) {
    browser.values.set('copy', { ...copy, ...changes });
    const store = new Store('Zé Sá', newStorage());
    await new OfflineCopy(store, {}, new HomeState(store)).restore();
    assert.deepEqual([store.ready, store.exists('#Área 1'), browser.values.has('copy'), readable(store, '#Área 1')],
      [isUsed, isUsed, isUsed, isUsed ? [1] : undefined]);
  }
});

test('no copy remains after a logout, or after the browser has refused a newer one', async (t) => {
  const wait = setUp(t);
  for (const isLogout of [true, false]) {
    const { copy, read } = openTab(t);
    await wait();
    assert.deepEqual([browser.values.has('copy'), copy.hasFailed], [true, false]);
    if (isLogout) await copy.wipe();
    else t.mock.method(database, 'set', async () => false);
    read('#Área 1', 1);
    await wait();
    assert.deepEqual([browser.values.has('copy'), copy.hasFailed], [false, !isLogout]);
  }
});

test('a copy that would be too large omits the places that were opened first', async (t) => {
  const wait = setUp(t);
  const { store } = openTab(t);
  for (const seq of [1, 2, 3]) store.recent.keep(`${seq}#Área 1`, { items: [post(seq, { message: 'x'.repeat(1.5e6) })] });
  await wait();
  assert.deepEqual(saved(), { 2: 'text', 3: 'text' });
});

/** Gives the page a cache, and returns the paths in it. */
function mockCache(t, ...paths) {
  const stored = new Set(paths);
  const pathOf = (url) => url.replace('http://board/', '');
  const cache = {
    keys: async () => [...stored].map((path) => ({ url: `http://board/${path}` })),
    addAll: async (urls) => urls.forEach((url) => stored.add(pathOf(url))),
    put: async (url) => stored.add(pathOf(url)),
    delete: async (url) => stored.delete(pathOf(url)),
  };
  globalThis.caches = globalThis.window.caches = { open: async () => cache, delete: async () => stored.clear() };
  globalThis.navigator.serviceWorker = { register() {} };
  t.after(() => delete globalThis.window.caches);
  return stored;
}

test("the cache gets the page's new build in place of the old, but no error or login page", async (t) => {
  setUp(t);
  const [html, old] = ['<script src="assets/24-new/index.js">', ['assets/23-old/index.js', 'icon.svg']];
  const lazy = ['voice.drafts', 'channels.settings', 'conversation.link-previews']
    .map((name) => `index.features.${name}.bundle.js`);
  const current = ['icon.svg', ...['index.js', ...lazy].map((name) => `assets/24-new/${name}`), ''];
  for (const [text, response, expected] of [
    [html, { ok: true }, current],
    [html, { ok: false }, old],
    [html, { ok: true, redirected: true }, old],
    ['Log in', { ok: true }, old],
    [html, null, old],
  ]) {
    const stored = mockCache(t, ...old);
    fetch.mock.mockImplementation(async () =>
      (response ? { ...response, clone: () => ({ text: async () => text }) } : Promise.reject(new TypeError('offline'))));
    await cachePage();
    assert.deepEqual([...stored], expected);
  }
});

test('the copy keeps the pictures of its posts and the current photos until a logout', async (t) => {
  const wait = setUp(t);
  const { store, copy } = openTab(t);
  await wait();
  const pictures = mockCache(t, 'api/file/kept/a.png', 'api/file/deleted/kept',
    'api/file/face/photo.jpg', 'api/file/former/photo.jpg');
  store.directory.put([{ name: 'eva', photo: 'face' }]);
  store.recent.keep('#Área 1', { items: [post(1, { arquivos: [{ id: 'kept' }] }), post(2)] });
  copy.saveSoon();
  await wait();
  assert.deepEqual([...pictures], ['api/file/kept/a.png', 'api/file/face/photo.jpg']);
  await copy.wipe();
  assert.deepEqual([...pictures], []);
});

test('a page that goes into the background saves at once, and one without HTTPS never does', async (t) => {
  const wait = setUp(t);
  const { document } = globalThis;
  t.after(() => (globalThis.isSecureContext = true));
  const { read, comeToFront: changeVisibility } = openTab(t);
  await wait();
  read('#Área 1', 1);
  document.hidden = true;
  changeVisibility();
  await settled();
  assert.deepEqual(saved(), { 1: 'text' });
  [document.hidden, globalThis.isSecureContext] = [false, false];
  browser.values.clear();
  const store = newStore(0);
  new OfflineCopy(store, Object.assign(new Follower(store), { cursor: 'a:1' }), new HomeState(store));
  store.signal({ event: 'loaded' });
  await wait();
  assert.equal(browser.values.size, 0);
});

test('only the uploads that are still needed stay', async (t) => {
  setUp(t);
  for (const key of ['upload/kept', 'upload/sent', 'copy']) await database.set(key, key);
  const uploads = new Uploads('Zé Sá');
  await uploads.sweep(() => ['kept']);
  assert.deepEqual([...browser.values.keys()], ['upload/kept', 'copy']);
  assert.equal(await uploads.content('kept'), 'upload/kept');
  uploads.forget('kept');
  assert.equal(await uploads.content('kept'), undefined);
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
