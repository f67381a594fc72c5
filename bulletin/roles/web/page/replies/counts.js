// @ts-check
// How many replies each loaded post of a channel has.

import { ignoreRefusal, insist, read } from '../ask.js';
import { coalesced } from '../sync/refresher.js';

/** @typedef {{items: Post[], first: number, last: number, atEnd: boolean}} LoadedPosts */

export class ReplyCounts {
  /** @type {Record<number, number>} */
  #counts = {};
  #askedFor = '';

  /**
   * @param {string} channel
   * @param {LoadedPosts} posts
   * @param {object} hooks
   * @param {() => boolean} hooks.wanted False once the conversation is closed.
   * @param {() => void} hooks.changed
   */
  constructor(channel, posts, { wanted, changed }) {
    this.posts = posts;
    this.load = coalesced(async () => {
      const answer = await insist(() => read('reply_counts', { channel, since: posts.first - 1, before: posts.last + 1 }), wanted).catch(ignoreRefusal);
      if (!answer) return;
      this.#counts = answer.replies;
      changed();
    });
  }

  /** @param {Post} post */
  of(post) {
    return this.#counts[post.seq] ?? 0;
  }

  /** Asks the board if the loaded posts suggest other counts. At the channel's end all replies are loaded, so most posts cause no request. */
  update() {
    const { items, first, last, atEnd } = this.posts;
    const replies = items.filter((post) => !post.deleted && (post.responde ?? 0) >= first).map((post) => post.seq);
    const state = [...replies, ...(atEnd || !items.length ? [] : [`${first}-${last}`])].join();
    if (state === this.#askedFor) return;
    this.#askedFor = state;
    this.load();
  }

  /** A reply beyond the loaded posts may have been added or deleted. */
  expire() {
    if (!this.posts.atEnd && this.posts.items.length) this.load();
  }
}
