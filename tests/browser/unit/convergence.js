// The page's side of tests/browser/test_convergence.py, with which it exchanges lines of JSON.

import './navigator.js';

import { createInterface } from 'node:readline';
import { setImmediate as settled } from 'node:timers/promises';

const lines = createInterface({ input: process.stdin });
const answers = [];
lines.on('line', (line) => answers.shift()(JSON.parse(line)));

function call(message) {
  console.log(JSON.stringify(message));
  return new Promise((resolve) => answers.push(resolve));
}

let timers = [];
Object.assign(globalThis, {
  window: {},
  isSecureContext: false,
  location: new URL('http://board/'),
  document: { cookie: '', hidden: true }, // a hidden page marks nothing as read
  addEventListener() {},
  requestAnimationFrame() {},
  setTimeout: (job) => timers.push(job),
  fetch: (url) => call({ url }).then(({ status, body }) => new Response(body, { status })),
});

const page = '../../../bulletin/roles/web/page/';
const [{ askAs }, { Conversation }, { Loader }, { Store }, { ThreadList }] = await Promise.all(
  ['api/ask.js', 'features/conversation/conversation.js', 'state/loader.js', 'state/store.js', 'state/thread-list.js'].map((name) => import(page + name)));
askAs('bia', () => {});

/** Runs requests and timers until nothing is left. */
async function settle() {
  for (let quiet = 0; quiet < 20; quiet = answers.length || timers.length ? 0 : quiet + 1) {
    const due = timers;
    timers = [];
    for (const job of due) job();
    await settled();
  }
}

class Page {
  /** @param {string} key Each page is in a browser of its own. */
  constructor(key) {
    this.store = new Store('bia');
    this.store.marks.key = key;
    this.store.marks.set({});
    this.store.reload();
    this.loader = new Loader(this.store, () => process.exit(2));
    const log = { following: true, inView: () => new Set(), height: () => 0, above: () => 0, below: () => 0, show() {}, start() {}, toEnd() {} };
    const parts = { board: this.store, log, outbox: { entries: () => [] }, changed() {} };
    this.conversations = ['#geral', '@ana'].map((name) => new Conversation(name, parts));
    this.conversations.push(new Conversation('#geral', { ...parts, chain: 1, isThreaded: true }));
    for (const conversation of this.conversations) {
      this.store.onChange((change) => conversation.follow(change));
      conversation.start();
    }
    this.lists = [false, true].map((onlyOpen) => new ThreadList(this.store, 'geral', onlyOpen, () => {}));
    for (const list of this.lists) this.store.onChange((change) => list.follow(change));
  }

  get state() {
    const { store } = this;
    const sorted = (items) => [...items].sort();
    const post = ({ id, message, resolved = false, reacoes = {} }) => [id, message, resolved, sorted(Object.entries(reacoes).map(([emoji, users]) => [emoji, sorted(users)]))];
    const thread = ({ post: { seq, message, resolved = false }, replies, last, participants, answered }) => [seq, message, resolved, replies, last, participants, answered];
    return {
      ...Object.fromEntries(['channels', 'secret', 'titles', 'archived', 'announcements', 'threaded', 'levels', 'people', 'removed', 'profiles', 'received']
        .map((name) => [name, sorted(store[name])])),
      groups: sorted([...store.groups].map(([channel, members]) => [channel, sorted(members)])),
      name: store.settings.nome,
      read: store.read['#geral'] ?? 0,
      following: sorted(store.threads.following),
      readInThreads: sorted(store.threads.saved),
      threads: this.lists.map(({ threads }) => threads.slice(0, 40).map(thread)),
      isResolved: Boolean(this.conversations[2].chain.root.resolved),
      posts: this.conversations.map(({ posts }) => posts.items.slice(-60).map(post)),
    };
  }
}

const open = new Page('open');
for (let round = 0; round < Number(process.argv[2]); round += 1) {
  for (let step = 0; step < 3; step += 1) for (const batch of await call({})) open.loader.follower.receive(batch);
  const fresh = [];
  await settle();
  for (const batch of await call({ calm: true })) {
    fresh.push(batch);
    open.loader.follower.receive(batch);
  }
  const other = new Page(`fresh ${round}`);
  other.loader.follower.receive(fresh[0]);
  await settle();
  for (const conversation of [...open.conversations, ...other.conversations]) conversation.toNewest();
  await settle();
  await call({ states: [open.state, other.state], calm: true });
}
lines.close();
