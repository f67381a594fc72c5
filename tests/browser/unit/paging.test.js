// What the page reads or writes in pages and batches: with exactly a full one, and with several.

import assert from 'node:assert/strict';
import test from 'node:test';

import { LOGGED_OUT, REFUSED, UNAVAILABLE, fakeBoard, range } from './board.js';
import { CROWD, load, newStorage, newStore, post, reply } from './page.js';

const {
  Loader, Mentions, NameLookup, PAGE_POSTS_MAX, SPACES_PER_PAGE, Store, ThreadList, fetchSpaces, keepPresenceCurrent,
  refill, savePositions, titleOf, unsavedPositions,
} = await load(
  'basics/limits', 'state/home/mentions', 'state/loader', 'state/offline/refill', 'state/people-requests',
  'state/presence', 'state/space-requests', 'state/store', 'state/thread-list', 'state/unread/requests',
);

const namesUpTo = (count) => range(1, count).map((number) => `Nº ${number}`);

/** Returns a page of the posts from `count` down to 1. */
function newestFirst(count, limit, before = count + 1) {
  const messages = range(Math.max(1, before - limit), before - 1).reverse().map((seq) => post(seq));
  return { messages, more: before - limit > 1 };
}

test('all spaces are listed, whether they are selected by name or otherwise', async (t) => {
  const board = fakeBoard(t);
  for (const [count, requests] of [[SPACES_PER_PAGE, 1], [SPACES_PER_PAGE + 1, 2], [3 * SPACES_PER_PAGE, 3]]) {
    const all = namesUpTo(count);
    board.answers.spaces = ({ names = all, since }) => {
      const rest = names.slice(names.indexOf(since) + 1);
      return { spaces: rest.slice(0, SPACES_PER_PAGE).map((name) => ({ name })), more: rest.length > SPACES_PER_PAGE };
    };
    for (const selection of [{ all: true }, { all: true, names: all }]) {
      assert.deepEqual((await fetchSpaces('Zé Sá', selection)).map(({ name }) => name), all);
      const sent = board.take();
      assert.deepEqual(sent.map((each) => [each.user, each.all]), Array(requests).fill(['Zé Sá', true]));
      assert.deepEqual(sent.flatMap(({ names = [] }) => names), selection.names ?? []);
    }
  }
  assert.deepEqual([await fetchSpaces('Zé Sá', { names: [] }), board.take()], [[], []]);
  assert.deepEqual([{ name: '7A', title: '7º \u202eA' }, { name: '7A', title: '' }].map(titleOf), ['7º A', '7A']);
});

test('a refused page of spaces fails the whole list', async (t) => {
  fakeBoard(t, { spaces: ({ since }) => (since ? REFUSED : { spaces: [{ name: '7A' }], more: true }) });
  await assert.rejects(fetchSpaces('Zé Sá', {}), { code: REFUSED.erro });
});

test('every page of channels brings its titles, spaces and archived channels', async (t) => {
  const pages = {
    undefined: { channels: ['A', 'A 1'], seqs: [1, 2], titulos: { A: 'Avisos' }, more: true },
    'A 1': { channels: ['B', 'C'], seqs: [3, null], arquivados: ['B'], espacos: { B: 'B' }, more: true },
    C: { channels: ['É'], seqs: [5], titulos: { É: 'Ética' }, espacos: { É: 'B' }, titulos_espacos: { B: '7º B' } },
  };
  fakeBoard(t, {
    settings: { settings: { canais: {} } },
    channels: ({ since }) => pages[since],
    find_people: { people: [] },
    unread: { conversations: [] },
  });
  const store = new Store('Zé Sá', newStorage());
  await new Loader(store, assert.fail).follower.receive({ since: 'a:1', cursor: 'a:1', events: [] });
  assert.deepEqual([...store.channels].map(([name, seq]) => [store.shown(`#${name}`), seq]),
    [['#Avisos', 1], ['#A 1', 2], ['#B · 7º B', 3], ['#Ética · 7º B', 5]]);
  assert.deepEqual([...store.archived], ['B']);
});

test('names are looked up 500 at a time, and a refused batch does not stop the next', async (t) => {
  const board = fakeBoard(t, {
    find_people: ({ names }) => (names[0] === 'Nº 501' ? REFUSED : { people: names.map((name) => ({ name })) }),
  });
  for (const [count, sizes, found] of [[500, [500], 500], [1001, [500, 500, 1], 501]]) {
    const store = newStore(0);
    store.setPeople([], false);
    await new NameLookup(store).load(namesUpTo(count));
    assert.deepEqual([board.take().map(({ names }) => names.length), store.people.size], [sizes, found]);
  }
});

test('a reply waits 1.5 s at most for the names in its fields, and not for expired ones', async (t) => {
  const [board, store] = [fakeBoard(t, { find_people: () => new Promise(() => {}) }), newStore(0)];
  store.setPeople([{ name: 'Known' }], false);
  const fields = ['user', 'dst', 'creator', 'owner', 'author', 'reporter', 'mencoes', 'unreachable', 'reviewers'];
  const named = Object.fromEntries(fields.map((field, index) => [field, index < 6 ? field : [field]]));
  const shown = t.mock.fn();
  for (const answer of [{ people: [named] }, { deliveries: [named] }, { user: 'Known' }, { messages: [{ ...named, message: 'a', seq: null }] }]) {
    new NameLookup(store).loadNamedIn(answer).then(shown);
  }
  await board.pass(1.499);
  assert.deepEqual([shown.mock.callCount(), board.take().map(({ names }) => names)], [3, [fields]]);
  await board.pass(300);
  await new NameLookup(store).load(['Known']);
  await board.pass();
  assert.deepEqual([shown.mock.callCount(), board.take().map(({ names }) => names)], [4, [['Known']]]);
});

test('in a crowd, the shown people are polled 60 at a time, and a failed batch does not stop the next', async (t) => {
  const board = fakeBoard(t, {
    online: ({ names }) => (names.startsWith('Nº 61\n') ? UNAVAILABLE : { here: names.split('\n').slice(0, 1) }),
  });
  for (const [count, sizes, here] of [[60, [60], ['Nº 1']], [121, [60, 60, 1], ['Nº 61', 'Nº 1', 'Nº 121']]]) {
    const store = newStore(0);
    keepPresenceCurrent(store);
    store.apply({ event: 'present', crowd: 900, here: namesUpTo(count).filter((name) => /^Nº (2|61)$/.test(name)), gone: [] });
    for (const name of [...namesUpTo(count), 'Nº 1']) store.isHere(name);
    await board.pass(1);
    assert.deepEqual([board.take().map(({ names }) => names.split('\n').length), [...store.here]], [sizes, here]);
  }
});

test('presence is polled again at intervals, but only by a visible page in a crowd', async (t) => {
  const { document } = globalThis;
  t.after(() => delete document.hidden);
  const [board, store] = [fakeBoard(t, { online: { here: [] } }), newStore(0)];
  keepPresenceCurrent(store);
  store.onChange(() => store.isHere('Zé Sá Jr')); // as a view that redraws
  for (const [crowd, hidden, polls] of [[0, false, 0], [900, true, 0], [900, false, 3]]) {
    document.hidden = hidden;
    store.apply({ ...CROWD, crowd });
    await board.pass(62, 62);
    assert.equal(board.take().length, polls);
  }
});

test('read positions are saved 30 at a time, until the board fails to answer', async (t) => {
  const board = fakeBoard(t);
  for (const [count, failure, sent, left] of [
    [30, {}, 30, []],
    [61, {}, 61, []],
    [61, REFUSED, 61, []],
    [61, UNAVAILABLE, 60, [31, 61]],
    [61, LOGGED_OUT, 60, [31, 61]],
  ]) {
    const store = newStore(100);
    for (const root of range(1, count)) store.unread.see('#Área 1', root, root);
    board.answers.mark_thread = ({ thread }) => (thread === 31 ? failure : {});
    await savePositions(store);
    assert.deepEqual([board.take().length, store.unread.positions.unsaved().map(({ root }) => root)], [sent, left]);
  }
});

test('a request has the 2,000 unsaved positions that changed last', () => {
  const store = newStore(0);
  const { positions } = store.unread;
  positions.merge(namesUpTo(1999).map((name) => [`@${name}`, [0, 1, false]]));
  positions.merge([['7#Área 1', [2, 9, false]]]);
  assert.ok(unsavedPositions(store).startsWith('- 0 1 Nº 1\n'));
  positions.advance('#Área 1', 3);
  const lines = unsavedPositions(store).split('\n');
  assert.deepEqual([lines.length, lines[0], ...lines.slice(-2)], [2000, '- 0 1 Nº 2', '7 2 9 Área 1', '- 0 3 Área 1']);
});

test('mentions come 20 at a time, or as many as are unread, also in short pages', async (t) => {
  const board = fakeBoard(t);
  for (const [count, unread, first, second] of [
    [20, 0, [20, false], [20, false]],
    [21, 0, [20, true], [21, false]],
    [99, 30, [30, true], [50, true]],
    [300, 250, [200, true], [220, true]],
  ]) {
    board.answers.mentions = ({ limit, before }) => newestFirst(count, Math.min(limit, 16), before);
    const seqs = range(count - unread + 1, count);
    const mentions =
      new Mentions(newStore(count, { state: { mentions: seqs, roots: seqs.map(() => count) } }));
    await mentions.rows.refresh();
    assert.deepEqual([mentions.threads.length, mentions.hasOlder], first);
    await mentions.loadOlder();
    assert.deepEqual([mentions.threads.length, mentions.hasOlder], second);
  }
});

test('a mention by name is found behind a busy thread, comes first, and stays', async (t) => {
  const posts =
    [reply(2, 1), post(3, { todos: true }), ...range(5, 304).map((seq) => reply(seq, 4))].reverse();
  const page = ({ limit, before = Infinity }) => posts.filter(({ clock }) => clock < before).slice(0, limit);
  fakeBoard(t, { mentions: (fields) => ({ messages: page(fields), more: page(fields).at(-1).seq > 2 }) });
  const state =
    { mentions: posts.map(({ seq }) => seq), roots: posts.map((each) => each.thread ?? 3), named: [2] };
  const store = newStore(304, { state });
  const mentions = new Mentions(store);
  await mentions.rows.refresh();
  store.apply({ event: 'post', post: reply(305, 4), attention: 3 });
  assert.deepEqual(mentions.threads.map(({ post: { seq }, count }) => [seq, count]),
    [[2, 1], [3, 1], [5, 301]]);
});

test('live mentions displace the oldest, but not the root that a listed reply quotes', async (t) => {
  fakeBoard(t, { mentions: { messages: [post(3), reply(2, 1)], quoted: [post(1)], more: false } });
  const store = newStore(3);
  const mentions = new Mentions(store);
  await mentions.rows.refresh();
  const mention = (seq) => store.apply({ event: 'post', post: post(seq), attention: 3 });
  const oldest = () => [mentions.threads.at(-1).post.seq, mentions.threads.at(-1).root?.seq, mentions.hasOlder];
  range(4, 221).forEach(mention);
  assert.deepEqual(oldest(), [2, 1, false]);
  mention(222);
  assert.deepEqual([...oldest(), mentions.rows.all.length], [3, undefined, true, 220]);
});

test('a list of threads reads as many pages as it needs', async (t) => {
  const board = fakeBoard(t);
  for (const [count, wanted, limits, hasOlder] of [
    [PAGE_POSTS_MAX, PAGE_POSTS_MAX + 1, [PAGE_POSTS_MAX], false],
    [PAGE_POSTS_MAX + 1, PAGE_POSTS_MAX, [PAGE_POSTS_MAX], true],
    [3 * PAGE_POSTS_MAX, 2 * PAGE_POSTS_MAX + 1, [PAGE_POSTS_MAX, PAGE_POSTS_MAX, 1], true],
  ]) {
    board.answers.threads = ({ limit, before }) => {
      const page = newestFirst(count, limit, before);
      return { ...page, threads: page.messages.map(({ seq }) => ({ last: seq })) };
    };
    const list = new ThreadList(newStore(count), 'Área 1', 'all', () => {}, wanted);
    await board.pass();
    assert.deepEqual([board.take().map(({ limit }) => Number(limit)), list.hasOlder], [limits, hasOlder]);
    await list.loadOlder(7);
    const expected = range(Math.max(1, count - wanted - 6), count).reverse();
    assert.deepEqual(list.threads.map((thread) => [thread.post.seq, thread.last]), expected.map((seq) => [seq, seq]));
    assert.deepEqual([board.take().length, list.hasOlder], [Number(hasOlder), expected.at(-1) > 1]);
  }
});

test('the offline copy refills the ten latest opened and unopened places, one at a time', async (t) => {
  const board = fakeBoard(t, { history: { messages: [post(1)], more: true } });
  for (const count of [10, 11]) {
    const { recent } = newStore(0);
    for (const name of namesUpTo(count)) {
      recent.keep(`#${name}`, { items: [] });
      recent.apply({ event: 'post', post: post(1, { channel: undefined, src: name }) });
    }
    recent.keep('1#Área 1', { items: [] });
    recent.invalidate();
    refill(recent);
    await board.pass(7);
    assert.deepEqual(board.take(), []);
    await board.pass(8 * 23, 23);
    const latest = namesUpTo(count).reverse().slice(0, 10);
    assert.deepEqual(board.take().map((each) => (each.channel ? `#${each.channel}` : `@${each.with}`)),
      [...latest.map((name) => `#${name}`), ...latest.map((name) => `@${name}`)]);
    const { items, atStart, atEnd, needsRefill } = recent.find('#Nº 2');
    assert.deepEqual([items, atStart, atEnd, needsRefill], [[post(1)], false, true, false]);
  }
});
