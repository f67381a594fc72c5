// The page's side of tests/browser/test_convergence.py: two devices that must agree.

import { call, network, settle } from './bridge.js';
import { load, newStorage } from './page.js';

globalThis.document = { cookie: '', hidden: true }; // a hidden page marks nothing as read by itself

const { Conversation, Loader, Store, ThreadList, askAs, savePositions } = await load(
  'api/ask', 'features/conversation/conversation', 'state/loader', 'state/store', 'state/thread-list',
  'state/unread/requests',
);
askAs('bia', () => {});

class Page {
  constructor(storage = newStorage()) {
    this.storage = storage;
    this.store = new Store('bia', storage);
    this.loader = new Loader(this.store, () => process.exit(2));
    const log = {
      following: true,
      inView: () => new Set(),
      inUse: () => new Set(),
      height: () => 0,
      above: () => 0,
      below: () => 0,
      show() {},
      start() {},
      toEnd() {},
      isAtEnd() {},
    };
    const outbox = { entries: () => [], changes: () => [] };
    const parts = { board: this.store, log, sender: { outbox }, changed() {} };
    this.conversations = ['#geral', '@ana'].map((name) => new Conversation(name, parts));
    this.conversations.push(new Conversation('#geral', { ...parts, chain: 1, isThreaded: true }));
    for (const conversation of this.conversations) {
      this.store.onChange((change) => conversation.follow(change));
      conversation.start();
    }
    this.lists = ['all', 'open', 'unanswered'].map(
      (view) => new ThreadList(this.store, 'geral', view, () => {}),
    );
    for (const list of this.lists) this.store.onChange((change) => list.follow(change));
  }

  /**
   * Does what the test has chosen, and returns the position that the board must have, at least, in the end.
   */
  async act({ action, name, seq, root, outage }) {
    const { unread, isLoaded } = this.store;
    if (!isLoaded) return null;
    if (action === 'see') unread.see(name, seq, root ?? undefined);
    if (action === 'mark') unread.markUnread(name, seq);
    network.isDown = outage;
    const saved = action === 'save' && savePositions(this.store);
    network.isDown = false;
    await saved;
    return unread.positions.get(name).slice(0, 2);
  }

  get state() {
    const { store, store: { unread } } = this;
    const sorted = (items) => [...items].sort();
    const post = ({ id, message, resolved = false, reacoes = {} }) => [id, message, resolved, sorted(Object.entries(reacoes).map(([emoji, users]) => [emoji, sorted(users)]))];
    const thread = ({ post: { seq, message, resolved = false }, replies, last, answered, waiting_since: since }) =>
      [seq, message, resolved, replies, last, answered, since];
    return {
      ...Object.fromEntries(['channels', 'titles', 'archived', 'announcements', 'threaded',
        'joined', 'forEverybody', 'spaces', 'spaceTitles', 'levels', 'people', 'removed', 'profiles']
        .map((name) => [name, sorted(store[name])])),
      secret: sorted(store.secret).filter((channel) => store.channels.has(channel)),
      groups: sorted([...store.groups].map(([channel, members]) => [channel, sorted(members)])),
      name: store.settings.nome,
      following: sorted(unread.following),
      positions: sorted(
        [...unread.positions.all].filter(
          ([key, [, seq]]) => /#geral|@/.test(key) && seq > (/^\d/.test(key) ? unread.readTo('#geral') : 0),
        ),
      ),
      unread: Object.fromEntries(
        [...unread.posts.keys()]
          .filter(unread.count)
          .map((name) => [name, [unread.count(name), unread.mentions(name).size]]),
      ),
      threads: this.lists.map(({ threads }) => threads.slice(0, 40).map(thread)),
      isResolved: Boolean(this.conversations[2].chain.root.resolved),
      posts: this.conversations.map(({ posts }) => posts.items.slice(-60).map(post)),
    };
  }
}

const devices = [new Page(), new Page()];

/** Each device loses other batches. */
async function deliver(calm, pages = devices) {
  for (const { batch, lost } of await call({ calm })) {
    pages.forEach((page, index) => lost[index] || page.loader.follower.receive(batch));
  }
}

for (let round = 0; round < Number(process.argv[2]); round += 1) {
  for (let step = 0; step < 3; step += 1) {
    await deliver(false);
    for (const choice of await call({ choose: true })) {
      if (choice.action === 'reload') {
        await settle();
        devices[choice.device] = new Page(devices[choice.device].storage);
      }
      await call({ intended: await devices[choice.device].act(choice), name: choice.name });
    }
  }
  await settle();
  await deliver(true);
  await settle();
  for (const { store } of devices) await savePositions(store);
  const pages = [...devices, new Page()];
  await deliver(true, pages);
  await settle();
  for (const { conversations } of pages) for (const conversation of conversations) conversation.toNewest();
  await settle();
  await call({ states: pages.map(({ state }) => state) });
}
