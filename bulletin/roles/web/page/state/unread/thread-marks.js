// @ts-check
// Which threads the user follows, and how far they have read each. It makes no requests.
//
// A thread is named by its channel and its root, the `seq` of its first post.

/** Stands for the root in the read position of a channel's list of threads, which covers their first posts, except those for the user. */
export const LIST = 0;
/** Stands in place of the `seq` after which the user follows a thread, if they have stopped. */
export const UNFOLLOWED = 0;
/** How many read positions this browser keeps: as many as the board. */
export const POSITIONS_MAX = 500;

/** @type {(channel: string, root: number) => string} */
const keyOf = (channel, root) => `${channel} ${root}`;

/** @param {string} key */
function threadOf(key) {
  const blank = key.lastIndexOf(' ');
  return { channel: key.slice(0, blank), root: Number(key.slice(blank + 1)) };
}

/**
 * Returns the root of a post's thread. It is undefined for an imported or old reply, which doesn't store it.
 * @param {Post} post
 */
export const rootOf = (post) => (post.responde ? post.thread : post.seq);

export class ThreadMarks {
  /** @type {Map<string, number>} */
  following = new Map();
  /** @type {Map<string, number>} The read positions that the board has. */
  saved = new Map();
  /** @type {Map<string, number>} Those of this browser, the least recently changed first. */
  #local = new Map();
  /** @type {Set<string>} The keys of the positions that this tab has yet to save. */
  #unsaved = new Set();

  /** @param {import('./marks.js').Marks} marks */
  constructor(marks) {
    this.marks = marks;
    this.reload();
  }

  /** Another tab may have read more. */
  reload() {
    this.#local = new Map(this.marks.inThreads());
  }

  /** @param {AccountSettings} settings */
  setSettings({ seguindo = {}, lido_fios: saved = {}, lido = {} }) {
    this.following = new Map(Object.entries(seguindo));
    this.saved = new Map(Object.entries(saved));
    const markers = new Map(Object.entries(lido));
    for (const [key, seq] of this.#local) {
      if (seq > Math.max(this.saved.get(key) ?? 0, markers.get(threadOf(key).channel) ?? 0)) this.#unsaved.add(key); // it was read offline
    }
  }

  /** @param {ThreadEvent} event */
  apply({ channel, seq: root, following, read }) {
    const key = keyOf(channel, root);
    for (const [values, value] of /** @type {const} */ ([[this.following, following], [this.saved, read]])) {
      if (value === null) values.delete(key);
      else values.set(key, value);
    }
  }

  /**
   * Returns the `seq` after which the user follows a thread, UNFOLLOWED, or undefined if they have neither written in it nor chosen.
   * @param {string} channel
   * @param {number} root
   */
  followsAfter(channel, root) {
    return this.following.get(keyOf(channel, root));
  }

  /**
   * @param {string} channel
   * @param {number} root
   */
  position(channel, root) {
    const key = keyOf(channel, root);
    return Math.max(this.saved.get(key) ?? 0, this.#local.get(key) ?? 0);
  }

  /**
   * Returns the highest read position in a channel's threads.
   * @param {string} channel
   */
  furthest(channel) {
    return Math.max(0, ...[...this.saved, ...this.#local].filter(([key]) => threadOf(key).channel === channel).map(([, seq]) => seq));
  }

  /**
   * Whether a thread was read up to a post.
   * @param {string} channel
   * @param {number} root
   * @param {number} seq
   */
  covers(channel, root, seq) {
    return seq <= this.position(channel, root);
  }

  /**
   * Raises a read position, and returns those that it evicts.
   * @param {string} channel
   * @param {number} root
   * @param {number} seq
   */
  see(channel, root, seq) {
    const key = keyOf(channel, root);
    this.reload();
    const higher = Math.max(seq, this.#local.get(key) ?? 0);
    this.#local.delete(key);
    const kept = [...this.#local.set(key, higher)];
    const evicted = kept.splice(0, kept.length - POSITIONS_MAX);
    this.#store(kept);
    this.#unsaved.add(key);
    return evicted.map(([old, position]) => ({ ...threadOf(old), seq: position }));
  }

  /** Returns the positions that the board lacks. */
  unsaved() {
    return [...this.#unsaved].map((key) => ({ ...threadOf(key), seq: this.#local.get(key) ?? 0 }));
  }

  /** @param {{channel: string, root: number, seq: number}} position The board has stored or refused it. */
  noteSent({ channel, root, seq }) {
    const key = keyOf(channel, root);
    if ((this.#local.get(key) ?? 0) <= seq) this.#unsaved.delete(key);
  }

  /** @param {string} channel It was deleted. */
  drop(channel) {
    const kept = [...this.#local].filter(([key]) => threadOf(key).channel !== channel);
    if (kept.length < this.#local.size) this.#store(kept);
  }

  /** Forgets this browser's positions, including those that it has yet to save. */
  clear() {
    this.#store([]);
  }

  /** @param {[string, number][]} positions */
  #store(positions) {
    this.#local = new Map(positions);
    for (const key of this.#unsaved) if (!this.#local.has(key)) this.#unsaved.delete(key);
    this.marks.setInThreads(positions);
  }
}
