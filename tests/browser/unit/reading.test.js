// The open conversation marks nothing as read that was not on the screen.

import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate as settled } from 'node:timers/promises';

import { load, message, newStore, post } from './page.js';
import { Screen } from './screen.js';

const { AGE_MAX_MS, Conversation, PLACES_MAX, refill } = await load(
  'features/conversation/conversation', 'state/offline/recent-posts', 'state/offline/refill');

function setUp(t, count, mentions = [], create = post) {
  const [posts, store, network] = [[], newStore(0), { isUp: true }];
  const name = create === post ? '#Área 1' : '@Zé Sá Jr';
  t.mock.timers.enable({ apis: ['setTimeout', 'Date'] });
  t.mock.method(globalThis, 'fetch', async (url) => {
    if (!network.isUp) throw new TypeError('offline');
    const {
      since,
      before = Infinity,
      limit,
    } = Object.fromEntries(new URL(url, 'http://board/').searchParams);
    const found = posts.filter(({ seq }) => seq > (since ?? 0) && seq < before);
    return {
      ok: true,
      json: async () => ({
        status: 'OK',
        messages: since ? found.slice(0, limit) : found.slice(-limit),
        more: found.length > limit,
        replies: {},
      }),
    };
  });
  const wait = async () => {
    await settled();
    t.mock.timers.tick(20000);
    await settled();
  };
  const publish = (number) => {
    for (let left = number; left; left -= 1) {
      posts.push(create(posts.length + 1));
      store.apply({ event: 'post', post: posts.at(-1), attention: mentions.includes(posts.length) ? 3 : 0 });
    }
    return wait();
  };
  let conversation;
  store.onChange((change) => conversation?.follow(change));
  const open = async (number, standIns) => {
    if (conversation) conversation.open = false;
    conversation = new Conversation(name, {
      board: store,
      log: new Screen(),
      sender: { outbox: { entries: () => [], changes: () => [] } },
      changed() {},
      standIns,
    });
    conversation.start(number);
    await wait();
    return conversation;
  };
  publish(count);
  return {
    store,
    posts,
    network,
    open,
    publish,
    wait,
    counts: () => [store.unread.count(name), store.unread.calls(name)],
  };
}

for (const create of [post, message]) {
  test(`a conversation opens at its first unread ${create.name}`, async (t) => {
    const { open, counts } = setUp(t, 260, [], create);
    assert.deepEqual([(await open()).log.lastSeen(), counts()[0]], ['post 10', 250]);
  });
}

test('a mention that is opened behind unread posts is read, and they are not', async (t) => {
  const { open, counts } = setUp(t, 60, [5, 31]);
  assert.ok((await open(31)).reading.hasSkipped());
  assert.deepEqual(counts(), [59, 1]);
});

test('announcements get positions of their own only behind unread ones', async (t) => {
  const { store, open, counts } = setUp(t, 60);
  store.announcements.add('Área 1');
  await open();
  assert.deepEqual([counts()[0], store.unread.positions.unsaved().length], [50, 1]);
  const copy = structuredClone(store.unread.posts);
  await open(55);
  const unread = () => [11, 50, 55].filter((seq) => store.unread.has(post(seq)));
  assert.deepEqual(unread(), [11, 50]);
  store.unread.restore(copy);
  assert.deepEqual(unread(), [11, 50]);
});

test("offline, Home's announcements are read, except for cut and missing ones", async (t) => {
  const { store, network, open } = setUp(t, 4);
  store.announcements.add('Área 1');
  store.recent.keep('#Área 1', { items: [post(1)] });
  [network.isUp, store.isOffline] = [false, true];
  await open(4, () => [post(1), post(3, { isCut: true }), post(4)]);
  assert.deepEqual([1, 2, 3, 4].filter((seq) => store.unread.has(post(seq))), [2, 3]);
});

test('replying while catching up skips nothing', async (t) => {
  const { open, counts } = setUp(t, 95, [40]);
  await (await open()).toNewest(false);
  assert.deepEqual(counts(), [85, 1]);
});

test('skipping to the end leaves only an unseen mention, unless the user had marked it as unread', async (t) => {
  const { open, counts } = setUp(t, 95, [40]);
  const conversation = await open();
  await conversation.toNewest();
  await conversation.toNewest();
  assert.deepEqual(counts(), [1, 1]);
  conversation.reading.hold();
  await conversation.toNewest();
  assert.deepEqual(counts(), [0, 0]);
});

test('posts that were skipped behind an unseen mention can be marked as unread again', async (t) => {
  const { store, open, counts } = setUp(t, 60, [1]);
  const conversation = await open(50);
  await conversation.toNewest();
  await conversation.toNewest();
  assert.deepEqual(counts(), [1, 1]);
  const redrawn = [];
  store.onChange(({ event, name }) => event === 'unread' && redrawn.push(name));
  store.unread.markUnread('#Área 1', 58, conversation.posts.items);
  t.after(() => conversation.reading.release()); // the mark's hold would outlast the test
  assert.deepEqual([58, 59, 60].filter((seq) => !store.unread.has(post(seq))), []);
  assert.ok(counts()[0] > 3);
  assert.ok(redrawn.includes('#Área 1'));
});

test('scrolling past a mention reads it without a position of its own', async (t) => {
  const { store, open, counts } = setUp(t, 30, [15]);
  const conversation = await open();
  for (const top of [8, 16, 24]) {
    conversation.log.scrollTo(top);
    conversation.moved();
  }
  assert.deepEqual([counts(), store.unread.positions.unsaved().length], [[0, 0], 1]);
});

test('a window without the focus reads nothing, and returns to the first post that it missed', async (t) => {
  const { open, publish, wait, counts } = setUp(t, 5);
  const conversation = await open();
  const { mock } = t.mock.method(globalThis.document, 'hasFocus', () => false);
  await publish(70);
  assert.equal(counts()[0], 70);
  mock.restore();
  conversation.moved();
  await wait();
  assert.deepEqual([conversation.log.lastSeen(), counts()[0]], ['post 15', 60]);
});

test('what was read stays readable without a connection, and is corrected when it is back', async (t) => {
  const { store, posts, network, open, wait } = setUp(t, 3);
  await open();
  network.isUp = false;
  posts[1] = post(2, { message: 'edited' });
  const conversation = await open();
  const texts = ({ items }) => items.map((each) => each.message).join();
  assert.equal(texts(conversation.posts), 'text,text,text');
  network.isUp = true;
  await wait();
  await wait();
  assert.deepEqual([conversation.posts, store.recent.places.get('#Área 1')].map(texts), [
    'text,edited,text',
    'text,edited,text',
  ]);
});

test('the offline copy loses deleted and expired posts, and channels that may have lost any', () => {
  const channel = { event: 'channel', channel: 'Área 1' };
  for (const [event, expected] of [
    [{ event: 'post', post: post(4) }, [1, 2, 3, 4]],
    [{ event: 'edit', post: post(2, { deleted: true }) }, [1, 3]],
    [{ ...channel, settings: {}, apagado_ate: 1, em_massa: [3, 3] }, [2]],
    [channel, undefined],
    [{ ...channel, deleted: true }, undefined],
    [{ ...channel, event: 'stale' }, undefined],
  ]) {
    const store = newStore(3);
    store.recent.keep('#Área 1', { items: [post(1), post(2), post(3)], atEnd: true });
    store.apply(event);
    assert.deepEqual(
      store.recent
        .find('#Área 1')
        ?.items.filter(({ deleted }) => !deleted)
        .map(({ seq }) => seq),
      expected,
    );
  }
});

test('the offline copy is bounded in size and age', (t) => {
  t.mock.timers.enable({ apis: ['Date'] });
  const { recent } = newStore(0);
  for (let root = 1; root <= 2 * PLACES_MAX; root += 1) recent.keep(`${root}#Área 1`, { items: [post(root)] });
  assert.equal(recent.places.size, PLACES_MAX);
  t.mock.timers.tick(AGE_MAX_MS + 1);
  recent.trim();
  assert.equal(recent.places.size, 0);
});

test('the offline copy is read again after lost events, and an old post does not replace it', async (t) => {
  const { store: { recent }, open, wait } = setUp(t, 200);
  await open();
  recent.invalidate();
  const done = refill(recent);
  t.mock.timers.tick(60_000);
  await wait();
  await done;
  await open(5);
  assert.equal(recent.find('#Área 1').items.at(-1).seq, 200);
});

test('a conversation that was never opened shows the received messages offline, and stays unread', async (t) => {
  const { store, network, open, counts } = setUp(t, 3, [], message);
  network.isUp = false;
  store.isOffline = true;
  assert.deepEqual([(await open()).log.keys.length, counts()[0]], [3, 3]);
});

test('an unopened private conversation is read again after a reload', async (t) => {
  const { store: { recent }, wait } = setUp(t, 3, [], message);
  const [name] = recent.places.keys();
  recent.invalidate();
  const done = refill(recent);
  t.mock.timers.tick(60_000);
  await wait();
  await done;
  assert.equal(recent.find(name).items.length, 3);
});

test('a channel that turns out to be threaded is not read as a discussion', async (t) => {
  const { store, open, counts } = setUp(t, 6, [2, 5]);
  store.threaded.add('Área 1');
  await open();
  assert.deepEqual(counts(), [6, 2]);
});
