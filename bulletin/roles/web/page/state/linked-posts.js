// @ts-check
// The posts that links in other posts lead to. They are read with the user's own rights, and kept only in memory.

import { ignoreRefusal, insist, read } from '../api/ask.js';
import { captionOf } from '../model/caption.js';
import { erasedAmong } from '../model/names/erased.js';
import { placeOf } from '../model/places.js';
import { place } from '../model/posts.js';
import { fromBounds, overlaps } from '../model/ranges.js';
import { resolveAddress } from './address.js';

const KEPT_MAX = 1000; // more than a conversation can show
/**
 * How much of a post is kept, which is far more than a preview shows. Parsing long posts whole would let a
 * few short links freeze the page.
 */
const CHARACTERS_MAX = 2000;

/** @typedef {{name: string, post: number, chain?: boolean}} Target Where a link leads. */

/** @type {(target: Target) => string} */
const keyOf = ({ name, post }) => `${post}${name}`;

/** @type {(post: Post) => Post} */
const shortened = (post) => ({ ...post, message: captionOf(post).slice(0, CHARACTERS_MAX) });

export class LinkedPosts {
  /** @type {Map<string, {target: Target, post?: Post}>} `post` is missing during a read, and after a refusal. */
  #entries = new Map();

  /** @param {import('./store.js').Store} store */
  constructor(store) {
    this.store = store;
  }

  /**
   * Returns the post that a link names, or null if a conversation may not show it.
   * Screens get shared, so a private post shows only in its own conversation and in the user's notes.
   * @param {string} hash
   * @param {string} here The conversation that has the link.
   * @returns {Target | null}
   */
  targetOf(hash, here) {
    const { store } = this;
    const { name, post, chain } = resolveAddress(hash, store) ?? {};
    if (!name || !post) return null;
    const notes = `@${store.user}`;
    // The other person's link to a message of this conversation has the user's own name.
    if (name === notes && here[0] === '@') return { name: here, post };
    if (name[0] === '#' && !store.exists(name)) return null;
    const isPublic = name[0] === '#' && !store.secret.has(name.slice(1)) && !store.isGroup(name);
    return isPublic || here === name || here === notes ? { name, post, chain } : null;
  }

  /** @param {Target} target */
  needsRead = (target) => !this.#entries.has(keyOf(target));

  /**
   * Returns the post that a link leads to, if it was read, and is neither deleted nor expired.
   * @param {Target} target
   */
  get(target) {
    const post = this.#entries.get(keyOf(target))?.post;
    return !post || post.deleted || this.store.isExpired(post) ? undefined : post;
  }

  /**
   * @param {Target} target
   * @param {() => boolean} isWanted Whether a failed request is still worth repeating.
   */
  async read(target, isWanted) {
    if (!this.needsRead(target)) return;
    const [key, { name, post: number }] = [keyOf(target), target];
    /**
     * If the post changes during the request, `follow` replaces or drops this entry, and the reply is
     * ignored.
     * @type {{target: Target, post?: Post}}
     */
    const entry = { target };
    this.#entries.set(key, entry);
    for (const old of [...this.#entries.keys()].slice(0, -KEPT_MAX)) this.#entries.delete(old);
    const where = name[0] === '#' ? { channel: name.slice(1) } : { with: name.slice(1) };
    const request = () => read('history', { ...where, since: number - 1, limit: 1 });
    const page = await insist(request, isWanted).catch(ignoreRefusal);
    if (page === null && this.#entries.get(key) === entry) this.#entries.delete(key);
    // In place of a post that is gone, the board returns the next one.
    entry.post = page?.messages.map(shortened).find((/** @type {Post} */ post) => place(post) === number);
  }

  /**
   * Takes in a change of the store, and returns whether it concerns any of these posts.
   * @param {Change} change
   */
  follow(change) {
    if (change.event === 'post' || change.event === 'edit') {
      const target = { name: placeOf(change.post, this.store.user), post: place(change.post) };
      if (this.needsRead(target)) return false;
      this.#entries.set(keyOf(target), { target, post: shortened(change.post) });
      return true;
    }
    const { size } = this.#entries;
    for (const [key, { target, post }] of this.#entries) {
      if (this.#outdates(change, target, post)) this.#entries.delete(key);
    }
    return this.#entries.size < size;
  }

  /** @type {(change: Change, target: Target, post?: Post) => boolean} */
  #outdates = (change, { name, post: number }, post) => {
    const channel = name[0] === '#' ? name.slice(1) : '';
    if (channel && !this.store.exists(name)) return true;
    switch (change.event) {
      case 'loaded': return true; // events were missed
      case 'reloaded': return change.streams.includes(channel) || Boolean(post && this.store.isExpired(post));
      case 'erased': return !post || erasedAmong([post.user, post.dst ?? post.user], change).length > 0;
      case 'channel':
        return change.channel === channel
          && (number <= (change.apagado_ate ?? 0) || overlaps(fromBounds(change.em_massa), number));
      default: return false;
    }
  };
}
