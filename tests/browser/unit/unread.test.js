import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate as settled } from 'node:timers/promises';

import { CROWD, load, message, newStorage, newStore, post, reply } from './page.js';

const { LIST, Loader, THREADS_PER_USER_MAX, savePositions } = await load(
  'basics/limits', 'model/places', 'state/loader', 'state/unread/unread', 'state/unread/requests',
);

const NAME = '#Área 1';
const FOR_USER = { attention: 3 };
const UNDECIDED = { attention: undefined };

/** Moves a post's `attention` to its event. */
function eventOf(fields, event = 'post') {
  const { attention, ...rest } = { attention: 0, ...fields };
  return { event, post: rest, attention };
}
const counts = ({ unread }) => [unread.count(NAME), unread.calls(NAME)];

/** Has ten posts in #Área 1, of which Zé Sá has read three. */
class Board {
  position = { generation: 0, read: 3 };
  /** 'up', 'down', or 'unanswered': the write arrives, but its page is gone. */
  state = 'up';
  storages = { laptop: newStorage(), phone: newStorage() };

  constructor(t) {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    t.mock.method(globalThis, 'fetch', async (_, { body }) => {
      if (this.state === 'down') throw new TypeError('offline');
      const { generation, value: read } = JSON.parse(body);
      if ((generation - this.position.generation || read - this.position.read) > 0) {
        this.position = { generation, read };
      }
      return this.state === 'up' ? Response.json({ status: 'OK' }) : new Promise(() => {});
    });
  }

  open = (device) => newStore(10, { state: this.position, storage: this.storages[device] });
}

test('a post stays unread although another device has read it and not saved that yet', async (t) => {
  const board = new Board(t);
  const devices = ['laptop', 'phone'].map(board.open);
  for (const { unread } of devices) unread.see(NAME, 10);
  devices[0].unread.markUnread(NAME, 8);
  for (const store of devices) await savePositions(store);
  assert.deepEqual([board.position.read, board.open('phone').unread.count(NAME)], [7, 3]);
});

test('a device that was closed while it saved does not save again over a post that was marked as unread', async (t) => {
  const board = new Board(t);
  const phone = board.open('phone');
  phone.unread.see(NAME, 10);
  board.state = 'unanswered';
  savePositions(phone);
  board.state = 'up';
  const laptop = board.open('laptop');
  laptop.unread.markUnread(NAME, 4);
  await savePositions(laptop);
  await savePositions(board.open('phone'));
  assert.equal(board.position.read, 3);
});

test('what was read or marked as unread without a connection is saved at the next visit', async (t) => {
  const board = new Board(t);
  const offline = async (act) => {
    const store = board.open('phone');
    board.state = 'down';
    act(store.unread);
    await savePositions(store);
    board.state = 'up';
    await savePositions(board.open('phone'));
    return board.position.read;
  };
  assert.equal(await offline((unread) => unread.seeAll()), 10);
  assert.equal(await offline((unread) => unread.markUnread(NAME, 6)), 5);
});

test('starting positions are never saved, but a new private conversation is', () => {
  const { unread } = newStore(10, { state: { read: 10 } });
  unread.see(NAME, 10);
  for (const name of ['@Caíque', '#Área 1 B']) unread.see(name, 0);
  assert.deepEqual(unread.positions.unsaved().map(({ key }) => key), ['@Caíque']);
});

test('the positions that a page of format 18 stored are saved if the board lacks them', () => {
  const storage = newStorage({
    'read/Zé Sá': { '#Área 1': 7, '#vazio': 0, '@Zé Sá Jr': 2, '@Caíque': 4 },
    'saved-read/Zé Sá': { '#Área 1': 3, '@Zé Sá Jr': 5, '@Caíque': 4 },
    'lowered-read/Zé Sá': ['@Zé Sá Jr'],
    'threads-read/Zé Sá': [['Área 1 8', 9]],
  });
  const unsaved = newStore(10, { storage })
    .unread.positions.unsaved()
    .map(({ key, generation, seq }) => [key, generation, seq]);
  assert.deepEqual(unsaved, [['#Área 1', 0, 7], ['@Zé Sá Jr', 1, 2], ['8#Área 1', 0, 9]]);
});

test('two tabs keep what the other has read', () => {
  const storage = newStorage();
  const [first, second] = [newStore(10, { storage }), newStore(10, { storage })];
  first.unread.see(NAME, 7);
  second.unread.see(NAME, 2);
  second.unread.positions.reload();
  assert.equal(second.unread.count(NAME), 3);
});

/** Returns a store with a loader, the posts and conversations that notified, and a counter of requests. */
function watch(t, settings, answer = {}) {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const { mock } = t.mock.method(globalThis, 'fetch', async (url) => ({
    ok: true,
    json: async () => ({ status: 'OK', ...(answer[url] ?? answer) }),
  }));
  const store = newStore(0, { settings });
  const loader = new Loader(store, assert.fail);
  const notified = [];
  store.onChange((change) =>
    notified.push(
      ...(store.unread.notifies(change) ? [change.post.seq] : (change.news ?? [])),
    ),
  );
  const requestsAfter = async (event, posts) => {
    for (const each of posts) store.apply(eventOf(each, event));
    t.mock.timers.tick(60000);
    await settled();
    return mock.callCount();
  };
  return { store, loader, notified, requestsAfter };
}

const CONVERSATION = [
  post(1, { user: 'Zé Sá' }),
  post(2),
  post(3, FOR_USER),
  reply(4, 1, FOR_USER),
  reply(5, 2),
  post(6, FOR_USER),
  post(7, { mencoes: ['Zé Sá'], todos: true }),
];

test('only the flags decide which live posts notify, once and without a request', async (t) => {
  const { notified, requestsAfter } = watch(t, { avisos: { 'Área 1': 'tudo' } });
  const requests = await requestsAfter('post', [...CONVERSATION, ...CONVERSATION]);
  assert.deepEqual([requests, notified], [0, [3, 4, 6]]);
});

test('a private message without flags notifies once, after a request', async (t) => {
  const conversations = [{ name: 'Zé Sá Jr', private: true, read: 0, ranges: [1, 1], alert: 1 }];
  const { loader, notified, requestsAfter } = watch(t, {}, { conversations });
  assert.equal(await requestsAfter('post', [{ ...message(1), ...UNDECIDED }]), 1);
  await loader.recount();
  assert.deepEqual(notified, ['@Zé Sá Jr']);
});

test('a reply that was flagged just before its thread was unfollowed is counted again', async (t) => {
  const conversations = [{ name: 'Área 1', read: 0, ranges: [1, 2] }];
  const { store, requestsAfter } = watch(t, { seguindo: { 'Área 1 1': 0 } }, { conversations });
  await requestsAfter('post', [post(1), reply(2, 1, FOR_USER)]);
  store.apply({ event: 'thread', channel: 'Área 1', seq: 1, following: 0, read: null });
  assert.deepEqual([await requestsAfter('post', []), counts(store)], [1, [2, 0]]);
});

test('edits and deletions change the count, and notify nobody', async (t) => {
  const { store, notified, requestsAfter } = watch(t);
  await requestsAfter('post', CONVERSATION);
  for (const [edited, expected] of [
    [post(2, FOR_USER), [6, 4]],
    [post(3), [6, 3]],
    [reply(4, 1, { deleted: true }), [5, 2]],
  ]) {
    await requestsAfter('edit', [edited]);
    assert.deepEqual(counts(store), expected);
  }
  assert.deepEqual(notified, [3, 4, 6]);
});

test('a hundred posts without flags share one request', async (t) => {
  const { store, notified, requestsAfter } = watch(
    t,
    {},
    { conversations: [{ name: 'Área 1', read: 0, ranges: [1, 200], mentions: [150], alert: 150 }] },
  );
  assert.equal(
    await requestsAfter(
      'post',
      Array.from({ length: 100 }, (_, index) => post(101 + index, UNDECIDED)),
    ),
    1,
  );
  assert.deepEqual([await requestsAfter('post', []), notified, counts(store)], [1, [NAME], [200, 1]]);
});

test('watching a thread while others are active causes no request', async (t) => {
  const { store, requestsAfter } = watch(t, { fios: ['Área 1'] });
  await requestsAfter('post', [post(1), post(2), post(3)]);
  for (let seq = 4; seq < 10; seq += 2) {
    await requestsAfter('post', [reply(seq, 2), reply(seq + 1, 3)]);
    store.unread.see(NAME, seq + 1, 3);
  }
  assert.deepEqual([await requestsAfter('post', []), counts(store)], [0, [5, 0]]);
});

test('reading a thread past posts of unknown threads causes one request, even during the load', async (t) => {
  const { store, loader, requestsAfter } = watch(
    t, { fios: ['Área 1'] }, { conversations: [{ name: 'Área 1', read: 0, ranges: [3, 3] }] },
  );
  await loader.recount();
  store.channels.set('Área 1', 4);
  store.ready = false;
  store.unread.positions.advance('2#Área 1', 4); // in another tab
  store.ready = true;
  assert.equal(await requestsAfter('post', [reply(5, 2)]), 2);
  store.unread.see(NAME, 5, 2);
  assert.deepEqual([await requestsAfter('post', []), counts(store)], [2, [1, 0]]);
});

test('a reply in the open thread causes no request, although the channel has unread posts', async (t) => {
  const conversations = [{ name: 'Área 1', read: 2, ranges: [3, 9] }];
  const { store, loader, requestsAfter } = watch(t, {}, { conversations });
  await loader.recount();
  store.channels.set('Área 1', 9);
  const before = await requestsAfter('post', [reply(10, 1)]);
  store.unread.see(NAME, 10, 1, [post(1), reply(2, 1), reply(10, 1)]);
  assert.deepEqual([await requestsAfter('post', []), counts(store)], [before, [7, 0]]);
  store.unread.see(NAME, 8, 3, [reply(8, 3)]); // its earlier replies are not loaded
  assert.equal(await requestsAfter('post', []), before + 1);
});

test('a crowd spreads the recount after a shared gap, but a page that was away recounts soon', async (t) => {
  const { store } = watch(t, {}, { conversations: [] });
  t.mock.method(Math, 'random', () => 0.5);
  const requestsIn = async (seconds) => {
    fetch.mock.resetCalls();
    for (let second = 0; second < seconds; second += 1) await settled(t.mock.timers.tick(1000));
    return fetch.mock.callCount();
  };
  const stale = { event: 'stale', channel: 'Área 1', seq: 200 };
  store.applyAll([CROWD, stale], true);
  assert.equal(await requestsIn(2), 1);
  store.apply(stale);
  assert.deepEqual([await requestsIn(55), await requestsIn(10)], [0, 1]);
});

test('a private message whose event was lost notifies once', async (t) => {
  const { loader, notified, requestsAfter } = watch(
    t,
    {},
    { conversations: [{ name: 'Zé Sá Jr', private: true, read: 0, ranges: [1, 1], alert: 1 }] },
  );
  for (const step of [loader.recount, () => requestsAfter('post', [{ ...message(1), attention: 2 }]), loader.recount]) {
    await step();
  }
  assert.deepEqual(notified, ['@Zé Sá Jr']);
});

test('an answer of the board does not undo what happened while it was on its way', async () => {
  const store = newStore(3);
  await store.count(async () => {
    store.unread.see(NAME, 1);
    store.applyAll([
      { event: 'edit', post: post(3, { deleted: true }) },
      eventOf(post(4, FOR_USER)),
    ]);
    return { conversations: [{ name: 'Área 1', read: 0, ranges: [1, 3], mentions: [1, 2, 3] }] };
  });
  assert.deepEqual([...store.unread.mentions(NAME).keys()], [2, 4]);
});

for (const [where, mark] of Object.entries({
  here: (store) => store.unread.markUnread(NAME, 1),
  elsewhere: (store) => store.apply({ event: 'read', conversation: 'Área 1', generation: 1, seq: 0 }),
})) {
  test(`a post that is marked as unread ${where} outlasts a count in which it was read`, async (t) => {
    const marked = { name: 'Área 1', generation: 1, read: 0, ranges: [1, 3] };
    const { store, requestsAfter } = watch(t, {}, { conversations: [marked] });
    await requestsAfter('post', [post(1), post(2), post(3)]);
    await store.count(async () => {
      mark(store);
      return { conversations: [{ name: 'Área 1', read: 3 }] }; // this page has not heard of that reading
    });
    assert.deepEqual([await requestsAfter('post', []), counts(store)], [1, [3, 0]]);
  });
}

test('reading on another device causes no request, but marking a post as unread there does', async (t) => {
  const marked = { name: 'Área 1', generation: 1, read: 1, ranges: [2, 3] };
  const { store, requestsAfter } = watch(t, {}, { conversations: [marked] });
  await requestsAfter('post', [post(1), post(2), reply(3, 2)]);
  // The other device has read the thread. Its mark will remove that position before an event tells of it.
  await store.count(async () => ({ conversations: [{ name: 'Área 1', read: 0, ranges: [1, 1] }] }));
  store.apply({ event: 'read', conversation: 'Área 1', generation: 0, seq: 1 });
  assert.deepEqual([await requestsAfter('post', []), counts(store)], [0, [0, 0]]);
  store.apply({ event: 'read', conversation: 'Área 1', generation: 1, seq: 1 });
  assert.deepEqual([await requestsAfter('post', []), counts(store)], [1, [2, 0]]);
});

test('the list marks first posts as read unless they are for the user, and a thread all its posts', () => {
  const store = newStore(0, { settings: { fios: ['Área 1'], seguindo: { 'Área 1 1': 1 } } });
  for (const each of [post(1), reply(2, 1, FOR_USER), post(3, FOR_USER), reply(4, 3)]) {
    store.apply(eventOf(each));
  }
  assert.deepEqual(counts(store), [4, 2]);
  store.unread.see(NAME, 4, LIST);
  assert.deepEqual(counts(store), [2, 2]);
  store.apply({ event: 'post', post: post(5) });
  assert.deepEqual(counts(store), [3, 2]);
  store.unread.see(NAME, 3, 3);
  store.apply({ event: 'thread', channel: 'Área 1', seq: 1, following: 1, read: 2 }); // on another device
  assert.deepEqual(counts(store), [1, 0]);
  assert.deepEqual(store.unread.positions.unsaved().map(({ root, seq }) => [root, seq]), [[LIST, 4], [3, 3]]);
});

test('a question that is marked as unread lowers only the positions that cover it', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const { mock } = t.mock.method(globalThis, 'fetch', async () => Response.json({ status: 'OK' }));
  const settings = { fios: ['Área 1'], lido_fios: { 'Área 1 0': 5, 'Área 1 2': 4, 'Área 1 3': 5 } };
  const store = newStore(5, { settings });
  store.unread.markThreadUnread(NAME, post(2));
  await savePositions(store);
  const saved = mock.calls.map((call) => JSON.parse(call.arguments[1].body));
  assert.deepEqual(
    saved.map((each) => [each.thread, each.seq, each.only_higher]),
    [[LIST, 1, false], [2, 1, false]],
  );
  assert.ok(store.unread.has(post(2)));
  store.apply({ event: 'thread', channel: 'Área 1', seq: 2, following: null, read: 4 }); // on another device
  assert.ok(!store.unread.has(post(2)));
});

test('marking everything as read includes the replies that the list has left unread', () => {
  const { unread } = newStore(2, { settings: { fios: ['Área 1'], lido_fios: { 'Área 1 0': 2 } } });
  assert.equal(unread.readTo(NAME, 1), 0);
  unread.seeAll();
  assert.equal(unread.readTo(NAME, 1), 2);
});

test('a browser keeps a bounded number of positions, and what was read stays read', () => {
  const roots = Array.from({ length: THREADS_PER_USER_MAX + 3 }, (_, index) => 2 * index + 1);
  const storage = newStorage();
  const store = newStore(2000, { storage });
  for (const root of roots) store.unread.see(NAME, root + 1, root);
  const { unread } = newStore(2000, { storage });
  assert.equal(unread.positions.all.size, THREADS_PER_USER_MAX + 1);
  assert.ok(roots.every((root) => unread.readTo(NAME, root) > root) && unread.has(post(2000)));
});

test("a batch's own flags replace the shared ones, and deleted, imported, own and blocked posts don't count", () => {
  const store = newStore(0, { settings: { autores_bloqueados: ['Eva'] } });
  const silent = [{ deleted: true }, { imported: true }, { user: 'Zé Sá' }, { user: 'Eva' }];
  store.applyAll([
    { event: 'attention', clocks: [2, 3], attention: 1 },
    ...[1, 2, 3].map((seq) => eventOf(post(seq))),
    ...silent.map((fields, index) => eventOf(post(4 + index, { ...fields, ...FOR_USER }))),
  ]);
  assert.deepEqual([counts(store), [...store.unread.mentions(NAME).keys()]], [[3, 2], [2, 3]]);
});

test('expiry, an import and a bulk deletion leave only the other posts unread', () => {
  for (const [fields, expected] of [
    [{}, [9, 2, 0]],
    [{ apagado_ate: 3 }, [6, 1, 3]],
    [{ importado_ate: 4, apagado_ate: 1 }, [5, 1, 4]],
    [{ em_massa: [1, 1, 7, 8] }, [6, 1, 1]],
    [{ em_massa: [1, 9] }, [0, 0, 9]],
  ]) {
    const store = newStore(9, { state: { mentions: [2, 8], roots: [2, 8] } });
    store.apply({ event: 'channel', channel: 'Área 1', settings: {}, ...fields });
    assert.deepEqual([...counts(store), store.unread.beforeFirst(NAME)], expected);
  }
});

test('a marked thread counts once, and only a change of following needs a recount', () => {
  const store =
    newStore(5, { state: { read: 4 }, settings: { fios: ['Área 1'], seguindo: { 'Área 1 7': 8 } } });
  assert.equal(store.unread.followsAfter('Área 1', 7), 8);
  let recounts = 0;
  store.onChange(({ event }) => (recounts += event === 'recount'));
  for (const [fields, ...expected] of [
    [{ seq: 1, marked: true }, 2, undefined, 0],
    [{ seq: 5, marked: true }, 2, undefined, 0],
    [{ seq: 1, following: 3 }, 1, 3, 0],
    [{ seq: 1, following: 3 }, 1, 3, 0],
    [{ seq: 1, following: 0 }, 1, 0, 1],
    [{ seq: 1 }, 1, undefined, 2],
    [{ seq: 1, following: 0 }, 1, 0, 3],
  ]) {
    store.apply({ event: 'thread', channel: 'Área 1', following: null, read: null, ...fields });
    assert.deepEqual([store.unread.count(NAME), store.unread.followsAfter('Área 1', 1), recounts], expected);
  }
});

test("marking a post as unread removes the later positions in its channel's threads, in every tab", () => {
  const storage = newStorage();
  const [first, second] = [newStore(9, { storage }).unread, newStore(9, { storage }).unread];
  first.see(NAME, 4, 1);
  first.see(NAME, 8, 2);
  first.see('#Área 1 B', 8, 2);
  second.positions.reload();
  first.markUnread(NAME, 5);
  second.positions.reload();
  for (const unread of [first, second]) {
    assert.deepEqual([unread.readTo(NAME, 2), unread.readTo('#Área 1 B', 2)], [0, 8]);
  }
});

test('private messages count until another device reads them, or their conversation is muted', () => {
  const store = newStore(0);
  store.applyAll([eventOf(message(1)), eventOf(message(2)), eventOf(message(3, 'Caíque'))]);
  store.apply({ event: 'read', conversation: 'Zé Sá Jr', seq: 1 });
  assert.deepEqual(store.unread.totals(), { calls: 2, count: 2 });
  store.setSettings({ canais: {}, conversa_silenciada: { 'Caíque': true } });
  assert.deepEqual(store.unread.badge(), { count: 1, hasUnread: true, hasProminent: true });
  assert.equal(store.unread.has({ ...message(2, 'Zé Sá'), dst: 'Zé Sá Jr' }), false);
});

test('the threads of 2,000 live posts are remembered, and reading past an older one needs a recount', () => {
  for (const [last, recounts] of [[2001, 0], [2002, 1]]) {
    const store = newStore(1, { state: { read: 1 } });
    for (let seq = 2; seq <= last; seq += 1) store.unread.apply(eventOf(reply(seq, 1)));
    const signals = [];
    store.onChange(({ event }) => signals.push(event));
    store.unread.see(NAME, 2, 1);
    assert.equal(signals.filter((event) => event === 'recount').length, recounts);
  }
});

test('what is read in a thread during a count stays read, and so does a post whose event is late', async () => {
  const store = newStore(0);
  store.applyAll([post(1), reply(2, 1), post(3)].map((each) => eventOf(each)));
  await store.count(async () => {
    store.unread.see(NAME, 4, 1);
    return { conversations: [{ name: 'Área 1', read: 0, ranges: [1, 3] }] };
  });
  store.apply(eventOf(reply(4, 1, FOR_USER)));
  assert.deepEqual([counts(store), store.unread.beforeFirst(NAME)], [[1, 0], 2]);
});
