// @ts-check
// Reads and caches the posts of the saved items that a list shows. After a change on the board, only the
// posts that it may affect are read again.

import { read } from '../../api/ask.js';
import { savedKey } from '../../state/later.js';

const PAGE_MAX = 100;

/** @typedef {Replies.SavedItem} Item */

export class SavedPosts {
  /** @type {Map<number, Item>} The items as they were last read, with their posts, by their numbers. */
  #read = new Map();
  /**
   * @type {Map<number, Item>} The items that are current: no change has concerned them since their read
   *   began.
   */
  #fresh = new Map();
  /** @type {Map<number, boolean>} Whether the user could read each item's channel when its request began. */
  #access = new Map();

  /**
   * @param {import('../../state/store.js').Store} board
   * @param {{reminded?: boolean}} filter
   */
  constructor(board, filter = {}) {
    this.board = board;
    this.filter = filter;
  }

  /**
   * Returns an item with its post, or without it if the post can't be read. Before the item's first read,
   * this returns undefined.
   * @param {Item} item
   */
  get(item) {
    return this.#read.get(item.number);
  }

  /**
   * Marks the posts that a change may concern as outdated, and returns whether there are any.
   * @param {Change} change
   */
  expire(change) {
    const { size } = this.#fresh;
    for (const [number, item] of this.#fresh) if (this.#concerns(change, item)) this.#fresh.delete(number);
    return this.#fresh.size < size;
  }

  /** @type {(change: Change, item: Item) => boolean} */
  #concerns = (change, item) => {
    if (change.event === 'edit') return savedKey(change.post) === savedKey(item);
    if (change.event === 'channel') return change.channel === item.channel;
    if (change.event === 'settings' || change.event === 'channels') return this.#hasOtherAccess(item);
    return ['loaded', 'reloaded', 'erased'].includes(change.event); // events were missed, or a name is gone
  };

  /** @param {Item} item */
  #hasOtherAccess({ number, channel = '' }) {
    return this.#access.get(number) !== this.board.channels.has(channel);
  }

  /**
   * Reads the posts of those items that are not current. Calls must not overlap.
   * @param {Item[]} items
   */
  async update(items) {
    const stale = () => items.filter(({ number }) => !this.#fresh.has(number));
    for (let wanted = stale(); wanted.length; wanted = stale()) await this.#readPage(wanted);
  }

  /**
   * Reads one page of saved items, beginning with the most recently saved of the wanted ones.
   * @param {Item[]} wanted
   */
  async #readPage(wanted) {
    for (const item of wanted) {
      this.#fresh.set(item.number, item); // a change during the request undoes this
      this.#access.set(item.number, this.board.channels.has(item.channel ?? ''));
    }
    let reached = Infinity;
    try {
      const before = Math.max(...wanted.map(({ number }) => number)) + 1;
      const limit = Math.min(wanted.length, PAGE_MAX);
      const { saved, more } = await read('saved', { before, limit, ...this.filter });
      reached = more ? saved[saved.length - 1].number : 0;
      for (const item of wanted.filter(({ number }) => number >= reached)) {
        this.#read.set(item.number, saved.find(({ number }) => number === item.number) ?? item);
      }
    } finally {
      for (const { number } of wanted) if (number < reached) this.#fresh.delete(number);
    }
  }
}
