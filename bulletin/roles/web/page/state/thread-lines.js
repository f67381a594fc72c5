// @ts-check
// Which threads have a line in a team's channel during one visit, and where each line stands.
//
// The channel hides most replies, and shows one line for each thread that has unread ones. The line stands at
// the first of them, so the reader sees it before scrolling past any of its replies. It stays until the visit
// ends, and looks new until its thread is opened.

import { placeKey, rootOf } from '../model/places.js';

/**
 * @typedef {object} Line
 * @property {number} root The number of the thread's first post.
 * @property {number} at The line stands above the first post with at least this number.
 * @property {Map<number, Post | undefined>} replies Those that were unread during the visit, loaded or not.
 * @property {number} openedTo Its last reply at the time when the reader left the thread.
 */

// Added to a post's number, these put a line below that post. The post's own thread comes first.
const BELOW_ROOT = 0.25;
const BELOW_START = 0.5;

const lineKey = (/** @type {number} */ root) => `thread ${root}`;

export class ThreadLines {
  /** @type {Map<number, Line>} By root. */
  all = new Map();
  /** @type {Set<number>} The replies that are shown in the channel. They stay there once they are read. */
  whole = new Set();
  /** @type {number | null} The read position at which the visit began. */
  start = null;

  /**
   * @param {import('./store.js').Store} store
   * @param {string} name
   */
  constructor(store, name) {
    this.store = store;
    this.name = name;
  }

  /**
   * The channel shows an unread reply only if it names the reader or everybody.
   * It also shows the replies whose first post has expired, because nothing else leads to them.
   * @param {Post} post
   */
  hides = ({ seq, responde: parent = 0, thread: root = parent, todos: namesEverybody }) => {
    const { name, store: { unread, lastExpired } } = this;
    if (!parent || this.whole.has(seq) || root <= (lastExpired.get(name) ?? 0)) return false;
    const standsOut = namesEverybody || unread.isNamed(name, seq);
    return !(standsOut && unread.mentions(name).has(seq));
  };

  /** @type {(root: number, at: number) => Line} `at` is the place for a new line. */
  #lineOf = (root, at) => {
    const line = this.all.get(root) ?? { root, at, replies: new Map(), openedTo: 0 };
    this.all.set(root, line);
    return line;
  };

  /**
   * Adds the unread replies and the threads that are marked as unread.
   * @param {Post[]} posts The loaded ones.
   * @param {number} position The reader has scrolled past the posts up to this number.
   * @param {() => Set<string>} inUse Returns the keys of the rows that must not move.
   */
  update(posts, position, inUse) {
    const { name, store: { unread } } = this;
    const start = (this.start ??= position);
    const newRoots = new Set();
    /** @type {(root: number, seq: number, post?: Post) => void} */
    const addReply = (root, seq, post) => {
      const at = Math.max(seq, start + BELOW_START);
      const line = this.#lineOf(root, newRoots.has(root) ? root + BELOW_ROOT : at);
      // A line that the reader has left behind moves down to its new reply.
      const isLeftBehind = line.at <= position && !inUse().has(lineKey(root));
      line.at = isLeftBehind ? at : Math.min(line.at, at);
      line.replies.set(seq, post);
    };

    /** @type {Map<number, number>} The root of each loaded post. Imported replies name only their parent. */
    const roots = new Map();
    for (const post of posts) {
      const { seq, responde: parent = 0 } = post;
      const root = rootOf(post) ?? roots.get(parent) ?? parent;
      roots.set(seq, root);
      const replies = this.all.get(root)?.replies;
      if (!parent) {
        if (unread.has(post) && seq > start) newRoots.add(seq);
      } else if (post.deleted || !this.hides(post)) {
        this.whole[post.deleted ? 'delete' : 'add'](seq);
        replies?.delete(seq);
      } else if (replies?.has(seq)) replies.set(seq, post);
      else if (unread.has(post)) addReply(root, seq, post);
    }
    // The replies for the reader have a line even if they are not loaded, such as those of an earlier visit.
    for (const [root, seqs] of unread.threadsForUser(name)) {
      for (const seq of seqs) {
        if (!roots.has(seq) && !this.all.get(root)?.replies.has(seq)) addReply(root, seq);
      }
    }
    for (const root of unread.marked(name)) this.#lineOf(root, start + BELOW_START);
  }

  /** @param {number} root The reader has been in this thread. */
  opened(root) {
    const line = this.all.get(root);
    if (line) line.openedTo = Math.max(0, ...line.replies.keys());
  }

  /**
   * Returns what a line shows. `opensAt` is the post at which it opens its thread.
   * @param {Line} line
   */
  #describe({ root, at, replies, openedTo }) {
    const { name, store: { unread } } = this;
    const forUser = unread.mentions(name);
    const readInThread = unread.positions.seq(placeKey(name, root)); // on any device
    const all = [...replies.keys()].sort((a, b) => a - b);
    // A reply for the reader stays new until they have seen it, even if they have opened its thread.
    const fresh = all.filter((seq) => forUser.has(seq) || seq > Math.max(openedTo, readInThread));
    return {
      key: lineKey(root),
      root,
      at,
      count: fresh.length || all.length,
      isNew: fresh.length > 0,
      isMarked: unread.marked(name).includes(root),
      forUser: fresh.filter((seq) => forUser.has(seq)).length,
      posts: (fresh.length ? fresh : all).flatMap((seq) => replies.get(seq) ?? []),
      opensAt: fresh[0] || root,
    };
  }

  /** The lines to show, from top to bottom. */
  get shown() {
    return [...this.all.values()].map((line) => this.#describe(line))
      .filter(({ count, isMarked }) => count || isMarked).sort((a, b) => a.at - b.at);
  }
}
