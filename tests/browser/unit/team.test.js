import assert from 'node:assert/strict';
import test from 'node:test';

import { load, message as privateMessage, newStorage, newStore, post, reply } from './page.js';

const {
  LIST, Mentions, NextUnread, Posts, THREADS_PER_USER_MAX, ThreadLines, findTeachersIn, hue, namesUser, rows,
  shareHues,
} = await load(
  'basics/text', 'features/sidebar/next-unread', 'model/formatting/mention', 'model/names/hues',
  'model/names/teachers', 'model/places', 'model/posts', 'basics/limits', 'state/home/mentions', 'state/thread-lines',
);

const NAME = '#Área 1';

/** Begins a visit to a team's channel. `state` is the board's count, and `show` returns the rows' keys. */
function visit(items, state = {}) {
  const store = newStore(items.at(-1).seq, { settings: { finalidade: 'equipe' }, state });
  const lines = new ThreadLines(store, NAME);
  const posts = Object.assign(new Posts(), { items, atEnd: true, staysInThread: lines.hides });
  const show = (inUse = []) => {
    lines.update(items, state.start ?? store.unread.readTo(NAME, LIST), () => new Set(inUse));
    return rows(posts, { me: 'Zé Sá', readTo: null, waiting: [], lines: lines.shown })
      .filter(({ kind }) => kind !== 'day').map(({ key, line }) => (line ? `${key}: ${line.count}` : key));
  };
  const arrive = (each) => {
    items.push(each);
    store.apply({ event: 'post', post: each, attention: 0 });
  };
  return { store, lines, show, arrive };
}

test('a thread has one line: below its unread first post, or else at its first unread reply', () => {
  const items = [post(1), reply(2, 1), post(3), post(4), reply(5, 1), reply(6, 3), post(7), reply(8, 1)];
  assert.deepEqual(visit(items, { read: 2 }).show(),
    ['post 1', 'post 3', 'thread 3: 1', 'post 4', 'thread 1: 2', 'post 7']);
  assert.deepEqual(visit(items, { read: 8 }).show(), ['post 1', 'post 3', 'post 4', 'post 7']);
});

test('the channel shows the replies whose first post has expired', () => {
  const items = [post(3), reply(4, 2), post(5, { responde: 4, thread: 2 }), post(6, { responde: 1 }), reply(7, 3)];
  for (const [read, below] of [[7, []], [3, ['thread 3: 1']]]) {
    const { store, show } = visit(items, { read });
    store.lastExpired.set(NAME, 2);
    assert.deepEqual(show(), ['post 3', 'post 4', 'post 5', 'post 6', ...below]);
  }
});

test('a line omits deleted replies, and has those that name only their parent', () => {
  const items = [reply(3, 2, { deleted: true }), post(4, { responde: 1 }), post(5, { responde: 4 })];
  assert.deepEqual(visit(items).show(), ['thread 1: 2']);
});

test('only a reply that names the reader or everybody is whole', () => {
  const items = [reply(2, 1), reply(3, 1), reply(4, 1, { todos: true }), reply(5, 1)];
  const state = { read: 1, mentions: [2, 3, 4], roots: [1, 1, 1], named: [3] };
  assert.deepEqual(visit(items, state).show(), ['thread 1: 2', 'post 3', 'post 4']);
});

test('the "@" badge counts the replies that are whole, whether they were counted or arrived live', () => {
  const state = { read: 1, mentions: [2, 3, 4], roots: [1, 1, 1], named: [3], to_all: [4] };
  const { store } = visit([reply(4, 1)], state);
  assert.equal(store.unread.calls(NAME), 2);
  store.apply({ event: 'post', post: reply(5, 1, { todos: true }), attention: 1 });
  assert.equal(store.unread.calls(NAME), 3);
});

test("Reply's mention names nobody, unlike a typed one", () => {
  const names = (message, hidden) =>
    namesUser(reply(2, 1, { message, mencoes: ['bia'], mencao_resposta: hidden }), 'bia');
  assert.deepEqual(
    [names('@bia yes', '@bia '), names('@bia @Bia yes', '@bia '), names('@bia yes'),
      names('@edu @bia', '@edu '), names('@bia ask @bianca', '@bia '), names('@bia\u00a0yes', '@bia\u00a0')],
    [false, true, true, true, false, true]);
});

test('scrolling on reads the hidden replies that are not for the reader, and lines look new until opened', () => {
  const items = [reply(3, 1), reply(4, 2), post(5), reply(6, 1), reply(7, 2)];
  const { store: { unread }, lines, show } = visit(items, { read: 2, mentions: [4, 7], roots: [2, 2] });
  const areNew = () => lines.shown.map(({ isNew }) => isNew);
  show();
  unread.seeChannel(NAME, 7, []);
  assert.deepEqual(items.filter((each) => unread.has(each)).map(({ seq }) => seq), [4, 7]);
  show();
  assert.deepEqual(areNew(), [true, true]);
  for (const root of [1, 2]) lines.opened(root);
  assert.deepEqual(areNew(), [false, true]);
});

test('a line looks new again when a mark as unread removes the position in its thread', () => {
  const { store, lines, show } = visit([post(2), reply(3, 1)], { read: 1 });
  show();
  for (const [read, isNew] of [[3, false], [null, true]]) {
    store.apply({ event: 'thread', channel: NAME.slice(1), seq: 1, following: null, read });
    show();
    assert.equal(lines.shown[0].isNew, isNew);
  }
});

test("the channel's position catches up with the list position once the followed replies are read", () => {
  const { store: { unread } } = visit([reply(2, 1), post(3)], { read: 1, mentions: [2], roots: [1] });
  unread.seeChannel(NAME, 3, [3]);
  assert.deepEqual([unread.readTo(NAME), unread.count(NAME), unread.calls(NAME)], [1, 1, 0]);
  unread.see(NAME, 2, 1, [post(1), reply(2, 1)]);
  assert.deepEqual([unread.readTo(NAME), unread.count(NAME)], [3, 0]);
});

test('a thread that an earlier visit left unread or marked has its line where the new posts begin', () => {
  const state =
    { start: 8, ranges: [3, 4, 9, 9], mentions: [3, 4], roots: [1, 1], marked: [2] };
  const { lines, show } = visit([post(8), post(9)], state);
  assert.deepEqual(show(), ['post 8', 'thread 1: 2', 'thread 2: 0', 'post 9']);
  assert.deepEqual(lines.shown.map(({ opensAt }) => opensAt), [3, 2]);
});

test('a new reply moves a line that the reader has left behind, but not one on the screen', () => {
  const { store, show, arrive } = visit([reply(2, 1), post(3)], { read: 1 });
  show();
  store.unread.seeChannel(NAME, 3, []);
  arrive(reply(4, 1));
  assert.deepEqual(show(['thread 1']), ['thread 1: 2', 'post 3']);
  arrive(reply(5, 1));
  assert.deepEqual(show(), ['post 3', 'thread 1: 3']);
});

test('only on a team\'s board does a muted channel count mentions, and only those by name', () => {
  for (const [purpose, expected] of [['equipe', [2, 4]], ['escola', []]]) {
    const settings = { finalidade: purpose, avisos: { 'Área 1': 'nada' } };
    const store = newStore(3, { settings, state: { mentions: [1, 2], roots: [1, 2], named: [2] } });
    findTeachersIn(store);
    store.apply({ event: 'post', post: post(4, { mencoes: ['Zé Sá'] }), attention: 1 });
    store.apply({ event: 'post', post: post(5, { todos: true }), attention: 1 });
    assert.deepEqual([...store.unread.mentions(NAME).keys()], expected);
    assert.equal(store.unread.badge().count, expected.length);
  }
});

test('a browser that drops its oldest thread positions keeps an unopened mention unread', () => {
  const { unread } = newStore(2000, { state: { mentions: [2], roots: [2] } });
  for (let root = 3; root < THREADS_PER_USER_MAX + 10; root += 1) unread.see(NAME, root, root);
  assert.deepEqual([unread.readTo(NAME), unread.calls(NAME)], [1, 1]);
});

test('the next unread conversation wraps around, and Home follows the last', () => {
  const store = newStore(1);
  const listed = ['#a', NAME, '#z'];
  for (const step of [1, -1]) {
    const next = (name) => new NextUnread(store).find(listed, { name }, step).name;
    assert.deepEqual(['#a', '#z', undefined, NAME].map(next), [NAME, NAME, NAME, '@']);
  }
});

test('the way leads through the threads for the reader in turn, and not to a marked one', () => {
  const { store } = visit([post(9)], { ranges: [5, 6], mentions: [5, 6], roots: [1, 2], marked: [3] });
  const next = new NextUnread(store);
  const roots = [undefined];
  for (let step = 0; step < 3; step += 1) {
    if (roots.at(-1)) next.visit(NAME, roots.at(-1));
    roots.push(next.find([NAME], { name: NAME, root: roots.at(-1) }, 1).root);
  }
  assert.deepEqual(roots, [undefined, 1, 2, 1]);
});

test('channels that stay unread take turns with a half-read thread', () => {
  const { store } = visit([post(9)], { ranges: [5, 5], mentions: [5], roots: [1] });
  for (const channel of ['a', 'z']) store.apply({ event: 'post', post: post(1, { channel }), attention: 0 });
  const next = new NextUnread(store);
  const way = [next.find(['#a', NAME, '#z'], {}, 1)];
  while (way.length < 6) {
    next.visit(way.at(-1).name, way.at(-1).root);
    way.push(next.find(['#a', NAME, '#z'], way.at(-1), 1));
  }
  assert.deepEqual(way.map(({ name, root }) => root ?? name), [1, '#z', '#a', 1, '#z', '#a']);
});

test('the way begins with private messages, then what is for the reader, then the starred channels', () => {
  const { store } = visit([post(9)], { ranges: [5, 5], mentions: [5], roots: [1] });
  store.settings.canal_favorito = { starred: true };
  for (const [channel, attention] of [['alerts', 0], ['starred', 0], ['with-mention', 1]]) {
    store.apply({ event: 'post', post: post(1, { channel }), attention });
  }
  store.apply({ event: 'post', post: privateMessage(1), attention: 3 });
  const [next, listed] = [new NextUnread(store), ['#alerts', NAME, '#starred', '#with-mention', '@Zé Sá Jr']];
  const way = [next.find(listed, {}, 1)];
  while (way.length < 5) {
    next.visit(way.at(-1).name, way.at(-1).root);
    way.push(next.find(listed, way.at(-1), 1));
  }
  assert.deepEqual(way.map(({ name, root }) => root ?? name),
    ['@Zé Sá Jr', 1, '#with-mention', '#starred', '#alerts']);
});

test("replies in a thread that the reader doesn't follow count only in its line", () => {
  const { store, show, arrive } = visit([post(1), reply(2, 1), reply(3, 1)], { read: 1, replies: [2, 3] });
  arrive(reply(4, 1));
  assert.deepEqual([store.unread.count(NAME), show()], [0, ['post 1', 'thread 1: 3']]);
  arrive(post(5));
  store.apply({ event: 'post', post: reply(6, 5), attention: 1 });
  assert.equal(store.unread.count(NAME), 2);
  store.levels.set(NAME.slice(1), 'tudo');
  assert.equal(store.unread.count(NAME), 5);
});

test('a reply that was marked as unread counts, here or on another device, and after a reload', () => {
  const settings = { finalidade: 'equipe' };
  for (const mark of [
    ({ unread }) => unread.markThreadUnread(NAME, reply(2, 1), 1),
    (store) => store.apply({ event: 'read', conversation: NAME.slice(1), generation: 1, seq: 1 }),
  ]) {
    const storage = newStorage();
    mark(newStore(2, { settings, storage, state: { read: 2 } }));
    const { unread } = newStore(2, { settings, storage, state: { read: 1, generation: 1, replies: [2, 2] } });
    assert.equal(unread.count(NAME), 1);
    unread.seeChannel(NAME, 2, []);
    unread.apply({ event: 'post', post: reply(3, 1), attention: 0 });
    assert.equal(unread.count(NAME), 0);
  }
});

test("Home lists a muted channel's mentions by name, but not its @all", () => {
  const posts = [post(1, { todos: true }), post(2, { todos: true, mencoes: ['Zé Sá'] })];
  for (const [avisos, expected] of [[{}, [2, 1]], [{ 'Área 1': 'nada' }, [2]]]) {
    const mentions = new Mentions(newStore(2, { settings: { avisos }, state: { read: 2 } }));
    for (const each of posts) mentions.rows.put({ post: each, isListed: true });
    assert.deepEqual(mentions.threads.map(({ post: { seq } }) => seq), expected);
  }
});

test('twelve colleagues have twelve colours, and more share them evenly', () => {
  const users = Array.from({ length: 100 }, (_, index) => `u${index}`).filter((name) => hue(name) < 90);
  assert.equal(new Set(shareHues(users.slice(0, 12)).values()).size, 12);
  const hues = [...shareHues(users.slice(0, 18)).values()];
  assert.ok(hues.length === 18 && hues.every((each) => hues.filter((other) => other === each).length <= 2));
});

test('only a team\'s board gives a space\'s threaded channel another title', async () => {
  const { say } = await load('features/spaces/sentences');
  const [team, school, plain] = ['equipe', 'escola', undefined].map((finalidade) => {
    findTeachersIn(newStore(0, { settings: { finalidade } }));
    return [say('threads'), say('discussion')];
  });
  assert.deepEqual(school, plain);
  assert.notEqual(team[0], plain[0]);
  assert.equal(team[1], plain[1]);
});

test('a mark or a list position from another device causes no recount', () => {
  for (const [seq, marked] of [[LIST, false], [1, true]]) {
    const { store } = visit([post(1), reply(2, 1)]);
    const events = [];
    store.onChange(({ event }) => events.push(event));
    store.apply({ event: 'thread', channel: 'Área 1', seq, marked, following: null, read: null });
    assert.ok(!events.includes('recount'));
  }
});

test('a post whose event had no attention flags may be for the reader only until it is read', () => {
  const { store } = visit([post(1)]);
  store.apply({ event: 'post', post: reply(2, 1) });
  assert.equal(store.unread.firstForUser(NAME, 1), 2);
  store.apply({ event: 'thread', channel: 'Área 1', seq: 1, following: null, read: 2 });
  assert.equal(store.unread.firstForUser(NAME, 1), Infinity);
});
