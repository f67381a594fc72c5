// @ts-check
// Reads a reply chain like a history, so that a conversation can show it in place of its channel.

import { read } from '../ask.js';

const PAGE_MAX = 500;

export class Chain {
  /** @type {Post | undefined} The post with which the chain begins, once it is loaded. */
  root;

  /**
   * @param {string} channel
   * @param {number} seq Any post of the chain.
   * @param {Post} [root] If it is known, replies can be written before the board answers.
   */
  constructor(channel, seq, root) {
    this.channel = channel;
    this.seq = seq;
    this.root = root;
  }

  /** The `seq` of the thread's first post, which a retention limit may have purged. 0 until the chain is loaded. */
  get first() {
    return this.root?.thread ?? this.root?.seq ?? 0;
  }

  async loadRoot() {
    [this.root] = (await read('thread', { channel: this.channel, seq: this.seq, limit: 1 })).messages;
  }

  /**
   * The board reads a chain only forwards, so its last posts are found by reading all of it.
   * @param {{since?: number, before?: number, limit: number}} range As for the history.
   * @returns {Promise<PostPage>}
   */
  async read({ since, before = Infinity, limit }) {
    const { channel, seq } = this;
    if (since !== undefined) return read('thread', { channel, seq, since, limit });
    /** @type {Post[]} */
    const all = [];
    for (let more = true; more; ) {
      const page = await read('thread', { channel, seq, since: all.at(-1)?.seq ?? 0, limit: PAGE_MAX });
      all.push(...page.messages);
      more = page.more;
    }
    [this.root] = all;
    const earlier = all.filter((post) => post.seq < before);
    return { messages: earlier.slice(-limit), more: earlier.length > limit };
  }
}
