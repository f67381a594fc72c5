// Every request that one page makes is made by a whole hall.

import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate as settled } from 'node:timers/promises';

Object.assign(globalThis, { window: {}, isSecureContext: false, location: new URL('http://board/'), document: { cookie: '', hidden: true }, addEventListener() {} });
const page = '../../../bulletin/roles/web/page/';
const [{ Store }, { Loader }, { Conversation }, { beforeReply }] = await Promise.all(
  ['state/store.js', 'state/loader.js', 'features/conversation/conversation.js', 'api/ask.js'].map(
    (name) => import(page + name),
  ),
);

const post = (seq, thread) => ({ type: 'channel', channel: 'Área 1', user: 'Zé Sá Jr', seq, message: 'text', recebido: 1, responde: thread, thread });

/** Mocks a board, and returns the names of the operations that it was asked. */
function mockBoard(t, answers) {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  t.after(() => beforeReply(() => {})); // a loader's name lookup would outlive its test
  const asked = [];
  t.mock.method(globalThis, 'fetch', async (url) => {
    const { pathname, searchParams } = new URL(url, 'http://board/');
    const operation = pathname.replace('/api/', '');
    asked.push(operation);
    const fields = Object.fromEntries(searchParams);
    const reply = { status: 'OK', ...(await answers[operation](fields)) };
    return { ok: reply.status === 'OK', json: async () => reply };
  });
  return asked;
}

function open(t, last, more = {}) {
  const board = new Store(t.name);
  if (last) board.setChannels({ channels: ['Área 1'], seqs: [last] });
  const log = { following: true, inView: () => [], height: () => 0, above: () => 0, below: () => 0, show() {}, start() {}, toPost() {} };
  const conversation = new Conversation('#Área 1', {
    board,
    log,
    sender: { outbox: { entries: () => [], changes: () => [] } },
    changed() {},
    ...more,
  });
  board.onChange((change) => conversation.follow(change));
  return { board, conversation };
}

test('one request brings the counts of all unread channels', async (t) => {
  const channels = Array.from({ length: 30 }, (_, number) => `c${number}`);
  const found = [{ ranges: [] }, { read: 3 }, { ranges: [2, 2] }];
  const asked = mockBoard(t, {
    settings: () => ({ settings: { canais: {} } }),
    channels: () => ({ channels, seqs: channels.map(() => 3) }),
    find_people: () => ({ people: [] }),
    unread: () => ({
      conversations: channels.map((name, index) => ({ name, read: 0, ranges: [1, 3], ...found[index] })),
    }),
  });
  const store = new Store('Zé Sá');
  await new Loader(store, assert.fail).follower.receive({ since: 'a:1', cursor: 'a:1', events: [] });
  await settled();
  assert.equal(asked.length, 4);
  assert.deepEqual(channels.slice(0, 4).map((channel) => store.unread.count(`#${channel}`)), [0, 0, 1, 3]);
});

for (const [size, delay, earlyPosts, reads] of [
  ['large', 100, 0, 1],
  ['large', 2000, 1, 3],
  ['small', 100, 1, 3],
]) {
  test(`history reads on a ${size} board whose cursor takes ${delay} ms: ${reads}`, async (t) => {
    const asked = mockBoard(t, {
      settings: () => ({ settings: { canais: {} } }),
      channels: () => ({ channels: ['Área 1'], seqs: [1] }),
      find_people: () => ({ people: [], more: size === 'large' }),
      unread: () => ({ conversations: [{ name: 'Área 1', read: 1, ranges: [] }] }),
      history: ({ since }) => ({ messages: since > 0 ? [] : [post(1)] }),
      reply_counts: () => ({ replies: {} }),
    });
    const { board, conversation } = open(t);
    const previousVisit = new Loader(new Store(board.user), assert.fail);
    await previousVisit.follower.receive({ since: 'a:1', cursor: 'a:1', events: [] });
    board.unread.positions.merge([['#Área 1', [0, 1, true]]]); // from the previous visit
    const loader = new Loader(board, assert.fail);
    loader.start();
    conversation.start();
    await settled();
    t.mock.timers.tick(delay);
    await settled();
    assert.equal(conversation.posts.items.length, earlyPosts);
    await loader.follower.receive({ since: 'a:1', cursor: 'a:1', events: [] });
    await settled();
    assert.equal(conversation.posts.items.length, 1);
    assert.equal(asked.filter((name) => name === 'history').length, reads);
  });
}

const stall = () => new Promise(() => {});
const refuse = () => ({ status: 'erro', erro: 'sem_permissao', description: 'refused' });
for (const [fault, operation, answer, isLarge, isLoaded] of [
  ['the first request for the settings stalls', 'settings', stall, false, true],
  ['the list of channels stalls', 'channels', stall, true, false],
  ['the settings were refused at first', 'settings', refuse, true, true],
]) {
  test(`a repeated visit shows posts although ${fault}`, async (t) => {
    const answers = {
      settings: () => ({ settings: { canais: {} } }),
      channels: () => ({ channels: ['Área 1'], seqs: [1] }),
      find_people: () => ({ people: [], more: isLarge }),
      unread: () => ({ conversations: [] }),
      history: ({ since }) => ({ messages: since > 0 ? [] : [post(1)] }),
      reply_counts: () => ({ replies: {} }),
    };
    mockBoard(t, answers);
    const { board, conversation } = open(t);
    const batch = { since: 'a:1', cursor: 'a:1', events: [] };
    await new Loader(new Store(board.user), assert.fail).follower.receive(batch);
    t.mock.method(answers, operation, answer, { times: 1 });
    const loader = new Loader(board, assert.fail);
    loader.start();
    conversation.start();
    await settled();
    loader.follower.receive(batch);
    await settled();
    if (answer === refuse) {
      assert.equal(conversation.posts.items.length, 0); // the blocks are unknown
      await loader.follower.receive(batch);
      await settled();
    }
    assert.deepEqual([conversation.posts.items.length, board.isLoaded], [1, isLoaded]);
  });
}

test('a page that is behind counts each new reply once, without a request', async (t) => {
  const asked = mockBoard(t, {
    history: () => ({ messages: [post(1)], more: true }),
    reply_counts: ({ up_to: upTo }) => {
      board.apply({ event: 'post', post: post(10, 1) });
      return { replies: { 1: upTo === '9' ? 2 : 3 } };
    },
  });
  const { board, conversation } = open(t, 9);
  await conversation.start(1);
  await settled();
  for (const reply of [post(10, 1), post(11, 1), post(12, 5)]) board.apply({ event: 'post', post: reply });
  t.mock.timers.tick(10000);
  await settled();
  assert.deepEqual([asked, conversation.counts.of(post(1))], [['history', 'reply_counts'], 4]);
});

test('posts that arrive during a load need no other', async (t) => {
  const asked = mockBoard(t, { history: () => ({ messages: [post(1), post(2)] }) });
  const { board, conversation } = open(t, 1);
  conversation.start();
  for (const seq of [2, 3, 4]) board.apply({ event: 'post', post: post(seq) });
  await settled();
  assert.deepEqual([asked.length, conversation.posts.items.map(({ seq }) => seq)], [1, [1, 2, 3, 4]]);
});

test('a long thread opens with its last page and its first post', async (t) => {
  const asked = mockBoard(t, { thread: ({ before }) => ({ messages: before ? [post(999, 1), post(998, 1)] : [post(1)], more: true }) });
  const { conversation } = open(t, 999, { chain: 5 });
  await conversation.start();
  assert.deepEqual([asked.length, conversation.chain.first, conversation.posts.first], [2, 1, 998]);
});

test('a quoted post is read once while the page loads', async (t) => {
  let reads = 0;
  mockBoard(t, { history: ({ limit }) => ({ messages: [limit === '1' ? post(++reads) : post(9, 1)] }) });
  const { board, conversation } = open(t, 0);
  const steps = [
    () => conversation.start(),
    () => board.signal({ event: 'loading' }),
    () => board.setChannels({ channels: ['Área 1'], seqs: [9] }),
    () => board.signal({ event: 'loaded' }),
  ];
  for (const step of steps) {
    step();
    await settled();
    conversation.answered(1);
  }
  assert.deepEqual([reads, conversation.answered(1)?.seq], [1, 1]);
});

test('quotes come with their page, also when it is read again', async (t) => {
  let message = 'before';
  const asked = mockBoard(t, {
    history: ({ since, quotes }) => (since === '9' ? { messages: [] } : { messages: [post(8, 1), post(9, 2)], apagado_ate: 1, quoted: quotes && [{ ...post(2), message }] }),
  });
  const { board, conversation } = open(t, 9);
  const shown = () => [conversation.answered(1).deleted, conversation.answered(2).message, asked.length];
  await conversation.start();
  assert.deepEqual(shown(), [true, 'before', 1]);
  message = 'edited';
  board.signal({ event: 'reloaded', streams: ['Área 1'] });
  shown();
  await settled();
  assert.deepEqual(shown(), [true, 'edited', 3]);
});

test('without a password, a new browser starts at the end of each channel except announcements', async (t) => {
  const channels = ['Área 1', 'avisos'];
  mockBoard(t, {
    settings: () => ({ settings: { anuncios: ['avisos'] } }),
    channels: () => ({ channels, seqs: [3, 3] }),
    find_people: () => ({ people: [] }),
    unread: () => ({ conversations: channels.map((name) => ({ name, read: 0, ranges: [1, 3] })) }),
  });
  const store = new Store(t.name);
  await new Loader(store, assert.fail).follower.receive({ since: 'a:1', cursor: 'a:1', events: [] });
  assert.deepEqual(channels.map((channel) => store.unread.count(`#${channel}`)), [0, 3]);
});

test('while etcd is full, a page loads from local reads, and later loads again', async (t) => {
  const { Unavailable, read, write } = await import(`${page}api/ask.js`);
  let [isFull, channels] = [true, ['old']];
  const answers = {
    settings: () => ({ settings: { canais: {} } }),
    channels: () => ({ channels, seqs: [1] }),
    find_people: () => ({ people: [] }),
    unread: () => ({ conversations: [] }),
    history: () => ({ messages: [post(1)] }),
  };
  t.mock.timers.enable({ apis: ['setTimeout'] });
  t.mock.method(globalThis, 'fetch', async (url, { body = '{}' }) => {
    const { pathname, searchParams } = new URL(url, 'http://board/');
    const ok = !isFull || (searchParams.get('leitura') ?? JSON.parse(body).leitura) === 'local';
    const answer = ok
      ? { status: 'OK', ...answers[pathname.replace('/api/', '')]?.() }
      : { status: 'erro', erro: 'disco_cheio', motivo: 'etcd_cheio', description: 'full' };
    return { ok, status: ok ? 200 : 503, headers: new Headers(), json: async () => answer };
  });
  const store = new Store('cris');
  const { follower } = new Loader(store, assert.fail);
  await assert.rejects(read('changes'), Unavailable);
  await assert.rejects(write('publish', {}), Unavailable);
  await settled();
  assert.deepEqual([store.exists('#old'), store.isLoaded], [true, false]);

  // In the second round, the page has a cursor, and no event brings the channel.
  for (const channel of ['new', 'newer']) {
    isFull = true;
    assert.deepEqual((await read('history', { channel: 'Área 1' })).messages, [post(1)]);
    [isFull, channels] = [false, [channel]];
    await follower.receive({ since: 'a:1', cursor: 'a:1', events: [] });
    t.mock.timers.tick(3000);
    await settled();
    assert.deepEqual([store.exists(`#${channel}`), store.isLoaded], [true, true]);
  }
});
