// What the page asks for after each event, and what it does when a request fails.

import assert from 'node:assert/strict';
import test from 'node:test';

import { REFUSED, UNAVAILABLE, fakeBoard } from './board.js';
import { load, newStorage, newStore, post, reply } from './page.js';

const {
  Chain, Follower, Loader, ReplyCounts, Store, displayName, keepPositionsSaved, refill,
  savePositions,
} = await load(
  'model/names/directory', 'state/chain', 'state/follower', 'state/loader', 'state/offline/refill',
  'state/reply-counts', 'state/store', 'state/unread/requests',
);

const NAME = '#Área 1';
const GROUP = 'grupo-0123456789ab';
const batch = (since, cursor, ...events) => ({ since, cursor, events });

test('batches are applied once and in order, and a gap is filled or else everything is loaded', async (t) => {
  const board = fakeBoard(t);
  const caughtUp = { cursor: 'a:12', complete: true, deliveries: [{ events: ['x'] }, { events: ['y', 'z'] }] };
  for (const [received, changes, cursor, expected] of [
    [batch('a:9', 'a:10', 'x'), null, 'a:10', [[['x']]]],
    [batch('a:8', 'a:10', 'x'), null, 'a:10', [[['x']]]],
    [batch('a:8', 'a:9', 'x'), null, 'a:9', []],
    [batch('a:9', 'a:9'), null, 'a:9', []],
    [batch('a:10', 'a:11', 'y'), caughtUp, 'a:12', [[['x', 'y', 'z'], true]]],
    [batch('a:10', 'a:11'), { cursor: 'a:12' }, 'a:12', [['a', false]]],
    [batch('a:5', 'a:5'), { cursor: 'a:5' }, 'a:5', [['a', true]]], // restored from a backup
    [batch('b:1', 'b:2'), { cursor: 'b:2' }, 'b:2', [['b', true]]],
  ]) {
    const calls = [];
    const record = (...call) => calls.push(call);
    const follower = Object.assign(new Follower({ applyAll: record }, record), { cursor: 'a:9' });
    board.answers.changes = changes;
    follower.receive(received);
    await board.pass(1);
    assert.equal(calls.length, changes && !changes.complete ? 0 : expected.length, 'a full load waits');
    await board.pass(1);
    assert.deepEqual([follower.cursor, calls], [cursor, expected]);
    assert.deepEqual(board.take(), changes ? [{
      operation: 'changes', cursor: 'a:9', reaction_counts: 'true', caches_people: 'true', attention: 'true',
    }] : []);
  }
});

test('a bug in a load is reported, and the next batch loads again', async (t) => {
  const loadAll = t.mock.fn(() => {}, () => Promise.reject(new RangeError()), { times: 1 });
  const follower = new Follower({}, loadAll);
  await follower.reload();
  await assert.rejects(follower.receive(batch('a:1', 'a:1')), RangeError);
  await follower.receive(batch('a:1', 'a:2'));
  assert.deepEqual([follower.cursor, loadAll.mock.callCount()], ['a:2', 2]);
});

async function loaded(t, replaced = assert.fail) {
  const board = fakeBoard(t, {
    settings: { settings: { canais: {} } },
    channels: { channels: ['Área 1'], seqs: [3] },
    find_people: { people: [] },
    unread: { conversations: [] },
  });
  const store = new Store(t.name, newStorage());
  const loader = new Loader(store, replaced);
  await loader.follower.receive(batch('a:9', 'a:9'));
  board.take();
  return { board, store, loader };
}

test('a page that gets the focus learns that a held upgrade is finished, and then stops asking', async (t) => {
  const { mock } = t.mock.method(globalThis, 'addEventListener');
  const { board, store } = await loaded(t);
  const { NEWEST_LEVEL } = await load('basics/limits');
  const [, focus] = mock.calls.find((call) => call.arguments[0] === 'focus').arguments;
  await store.count(async () => ({ conversations: [], level: NEWEST_LEVEL - 1 }));
  board.answers.unread = { conversations: [], level: NEWEST_LEVEL };
  for (const requests of [['unread'], []]) {
    focus();
    await board.pass(30, 3);
    assert.deepEqual([board.takeOperations(), store.upgradeLevel], [requests, NEWEST_LEVEL]);
  }
});

test('each event causes only the requests that it calls for, at once or spread out', async (t) => {
  const { board, store } = await loaded(t);
  displayName('a');
  const everything = ['channels', 'find_people', 'settings', 'unread'];
  for (const [event, atOnce, later] of [
    [{ event: 'account' }, ['settings'], []],
    [{ event: 'erased', fingerprints: [1] }, [], []],
    [{ event: 'erased', fingerprints: [0xe40c292c] }, [], everything], // FNV-1a of 'a'
    [{ event: 'recount' }, ['unread'], []],
    [{ event: 'recount', isShared: true }, [], ['unread']],
    [{ event: 'post', post: post(4), attention: 0 }, [], []],
    [{ event: 'post', post: post(6), attention: 0 }, [], ['unread']],
    [{ event: 'stale' }, [], ['unread']],
    [{ event: 'channel', channel: 'Área 1', seq: 9, settings: {} }, [], []],
    [{ event: 'channel', channel: 'Joined', seq: 2, settings: {} }, [], ['unread']],
    [{ event: 'channel', channel: 'Expired', seq: 2, apagado_ate: 2, settings: {} }, [], []],
    [{ event: 'channel', channel: 'Imported', seq: 2, importado_ate: 2, settings: {} }, [], []],
  ]) {
    store.apply(event);
    await board.pass();
    assert.deepEqual(board.takeOperations(), atOnce, JSON.stringify(event));
    await board.pass(30, 3);
    assert.deepEqual(board.takeOperations().sort(), later, JSON.stringify(event));
  }
});

test('a group that the user has left goes, although an older list has brought it back', async (t) => {
  const { store, loader } = await loaded(t);
  store.setChannels({ channels: ['Área 1', GROUP], seqs: [3, 1] });
  await loader.reloadSettings();
  assert.deepEqual([...store.channels.keys()], ['Área 1']);
});

test('while a flood goes on, stale channels are read again together, and ever less often', async (t) => {
  const { board, store } = await loaded(t);
  const reloads = [];
  store.onChange(({ event, streams }) => event === 'reloaded' && reloads.push(streams));
  for (const [quiet, seconds] of [[0, 0.5], [0, 1], [0, 2], [0, 4], [0, 8], [15, 8], [16, 0.5]]) {
    await board.pass(quiet);
    store.applyAll([{ event: 'stale', channel: 'Área 1', seq: 3 }, { event: 'stale' }]);
    await board.pass(seconds - 0.125);
    assert.deepEqual(reloads, []);
    await board.pass(0.125);
    assert.deepEqual(reloads.splice(0), [['Área 1', '']]);
  }
});

test('a load outlasts an outage, with growing pauses', async (t) => {
  const { board, store, loader } = await loaded(t);
  board.answers.channels = UNAVAILABLE;
  loader.reloadLists();
  await board.pass(14, 14);
  assert.equal(board.takeOperations().filter((name) => name === 'channels').length, 4); // at 0, 1, 3 and 7 s
  board.answers.channels = { channels: ['New'], seqs: [0] };
  await board.pass(1);
  assert.deepEqual([...store.channels.keys()], ['New']);
});

test('stalled settings are asked for again after two seconds, and a failure of that request is ignored', async (t) => {
  const { board, store, loader } = await loaded(t);
  for (const [second, expected] of [[{ settings: { nome: 'second' } }, 'second'], [UNAVAILABLE, 'first']]) {
    let answerFirst;
    const answers = [new Promise((resolve) => (answerFirst = resolve)), second];
    board.answers.settings = () => answers.shift();
    const done = loader.reloadSettings();
    await board.pass(1.999);
    assert.equal(board.take().length, 1);
    await board.pass(20, 2);
    answerFirst({ settings: { nome: 'first' } });
    await done;
    assert.deepEqual([store.settings.nome, board.take().length], [expected, 1]);
  }
});

test("a small board's people are read whole, and a lagging search index is reported", async (t) => {
  const { board, store, loader } = await loaded(t);
  loader.onIncomplete = t.mock.fn();
  await loader.recount();
  board.answers.find_people = { people: [{ name: 'Eva' }], incomplete: true };
  await loader.follower.reload();
  assert.deepEqual([[...store.people], store.mayExist('@Ivo'), loader.onIncomplete.mock.callCount()], [['Eva'], false, 1]);
});

test('a board that has gone back to a backup gets no read positions of the lost posts', async (t) => {
  const replaced = t.mock.fn();
  const { board, store, loader } = await loaded(t, replaced);
  store.unread.see(NAME, 3);
  board.answers.changes = { cursor: 'a:5', complete: false };
  loader.follower.receive(batch('a:5', 'a:5'));
  await board.pass(2);
  assert.deepEqual([replaced.mock.callCount(), store.isLoaded, store.unread.readTo(NAME)], [1, false, 0]);
});

test('positions are saved at intervals, at a load, when the page is hidden, and in time to stop a push', async (t) => {
  const { document } = globalThis;
  t.after(() => delete document.hidden);
  const board = fakeBoard(t, { set: {}, remember: {} });
  const { mock } = t.mock.method(document, 'addEventListener');
  const store = newStore(9, { state: { generation: 4, mentions: [5, 6], roots: [5, 6] } });
  keepPositionsSaved(store);
  const setHidden = (hidden) => mock.calls[0].arguments[1](Object.assign(document, { hidden }));
  for (const [seq, act, isSaved] of [
    [1, () => board.pass(29), false],
    [1, () => board.pass(1), true],
    [2, () => setHidden(false), false],
    [2, () => setHidden(true), true],
    [3, () => store.signal({ event: 'loaded' }), true],
    [5, () => board.pass(2), false],
    [6, () => Object.assign(store.settings, { push: true }) && board.pass(2), true],
    [7, () => board.pass(2), false], // it has no mention
  ]) {
    store.unread.see(NAME, seq);
    await act();
    await board.pass();
    assert.deepEqual(board.take().filter(({ operation }) => operation === 'set'), isSaved
      ? [{ operation: 'set', user: 'Zé Sá', setting: 'lido', which: 'Área 1', value: seq, generation: 4 }] : []);
  }
});

test('positions go nowhere before the load, into a cookie without a password, and else to the board', async (t) => {
  const board = fakeBoard(t, { set: {}, mark_thread: {}, remember: {} });
  const store = newStore(9);
  store.unread.see(NAME, 3);
  store.unread.see(NAME, 8, 7);
  const saved = async (changes) => savePositions(Object.assign(store, changes)).then(board.take);
  assert.deepEqual(await saved({ isLoaded: false }), []);
  const [cookie, ...others] = await saved({ isLoaded: true, settings: {} });
  assert.deepEqual([cookie[NAME], Object.values(cookie).includes('8'), others], ['3', false, []]);
  assert.deepEqual(await saved({ settings: { canais: {} } }), [
    { operation: 'set', user: 'Zé Sá', setting: 'lido', which: 'Área 1', value: 3, generation: 0 },
    { operation: 'mark_thread', user: 'Zé Sá', channel: 'Área 1', thread: 7, seq: 8, only_higher: true },
  ]);
});

test('a refill skips a refused place, ends at an outage, and overwrites nothing newer', async (t) => {
  const board = fakeBoard(t, { threads: { messages: [post(1)], threads: [{ replies: 2, last: 3 }] } });
  const edit = { event: 'edit', post: post(1, { channel: 'B' }) };
  for (const [answer, expected] of [
    [() => ({ messages: [post(1)] }), [1, 1]],
    [() => REFUSED, [0, 1]],
    [() => UNAVAILABLE, [0, 0]],
    [(recent) => recent.apply(edit) ?? { messages: [post(1)] }, [0, 1]],
    [(recent) => recent.drop((name) => name === '#A') ?? { messages: [post(1)] }, [1, 0]],
  ]) {
    const { recent } = newStore(0);
    for (const key of ['0#A', '#B']) recent.keep(key, { items: [] });
    recent.invalidate();
    board.answers.history = () => answer(recent);
    const done = refill(recent);
    await board.pass(16, 2);
    await done;
    const threads = recent.threads('#A').filter(({ summary }) => summary.replies === 2);
    assert.deepEqual([recent.places.get('#B').items.length, threads.length], expected);
    assert.equal(board.take().length, 1 + expected[1]);
  }
});

function replyCounts(items, atEnd) {
  const posts = { items, first: items[0].seq, last: items.at(-1).seq, atEnd };
  const counts = new ReplyCounts('Área 1', posts, { wanted: () => true, changed() {}, head: () => 20 });
  counts.update();
  return counts;
}

test("at a channel's end, replies count for their root without a request, unless they are deleted", async (t) => {
  const board = fakeBoard(t);
  const items = [post(5), reply(6, 5, { deleted: true }), post(7, { responde: 6 }), reply(8, 5), reply(9, 1), post(10)];
  const counts = replyCounts(items, true);
  counts.follow(reply(11, 10), false);
  counts.expire();
  await board.pass(3);
  assert.deepEqual([items.map((each) => counts.of(each)), board.take()], [[2, 0, 0, 0, 0, 0], []]);
});

test('elsewhere, the board counts again only after a deletion or a reply of unknown root', async (t) => {
  const board = fakeBoard(t, { reply_counts: { replies: { 5: 2 } } });
  const counts = replyCounts([post(5), post(6)], false);
  counts.update();
  await board.pass();
  assert.deepEqual(board.take(), [{ operation: 'reply_counts', channel: 'Área 1', since: '4', before: '7', up_to: '20' }]);
  for (const [each, isEdit, expected] of [
    [reply(20, 5), false, [2, 0, 0]],
    [reply(21, 5), false, [3, 0, 0]],
    [reply(22, 6), false, [3, 1, 0]],
    [reply(23, 6), true, [3, 1, 0]],
    [reply(19, 4, { deleted: true }), true, [3, 1, 0]],
    [reply(19, 7, { deleted: true }), true, [3, 1, 0]],
    [reply(22, 6, { deleted: true }), true, [2, 0, 1]],
    [post(24, { responde: 9 }), false, [2, 0, 1]],
  ]) {
    counts.follow(each, isEdit);
    await board.pass(3);
    assert.deepEqual([counts.of(post(5)), counts.of(post(6)), board.take().length], expected);
  }
  board.answers.reply_counts = REFUSED;
  await counts.load();
  assert.equal(counts.of(post(5)), 2);
});

test("a chain's root needs a request of its own only if its page lacks it", async (t) => {
  const board = fakeBoard(t);
  for (const [range, more, requests] of [[{}, false, 1], [{}, true, 2], [{ since: 2 }, false, 2]]) {
    // The thread's first post has expired.
    board.answers.thread = ({ limit }) => ({ messages: limit === '1' ? [reply(2, 1)] : [reply(4, 1), reply(3, 1)], more });
    const chain = new Chain('Área 1', 4);
    assert.equal(chain.first, 0);
    const { messages } = await chain.read({ ...range, limit: 2 });
    assert.deepEqual([messages.map(({ seq }) => seq), chain.first, chain.root.seq], [[3, 4], 1, 4 - requests]);
    assert.deepEqual(board.take().map(({ channel, seq }) => [channel, seq]), Array(requests).fill(['Área 1', '4']));
  }
});
