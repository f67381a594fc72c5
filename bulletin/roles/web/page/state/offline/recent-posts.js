// @ts-check
// The posts of recently opened conversations and threads, for reading without a connection.
// Events keep them current. Where events are lost, the posts are dropped, since some may have been deleted.

import { LIST, parsePlace, placeOf } from '../../model/places.js';
import { place } from '../../model/posts.js';
import { fromBounds, overlaps } from '../../model/ranges.js';
import { withReactions } from '../../model/reactions.js';
import { withVotes } from '../../model/votes.js';

export const PLACES_MAX = 30;
export const AGE_MAX_MS = 7 * 24 * 3600 * 1000;
const POSTS_MAX = 320; // as many as a conversation loads

/** @typedef {{items: Post[], atStart: boolean, atEnd: boolean}} Excerpt Consecutive posts of one place. */

export class RecentPosts {
  /** @type {Map<string, Excerpt & {openedAt: number}>} By `placeKey`, the least recently opened first. */
  places = new Map();

  /** @param {string} user */
  constructor(user) {
    this.user = user;
  }

  /** @type {(key: string, excerpt: Excerpt) => void} */
  keep = (key, { items, atStart, atEnd }) => {
    this.places.delete(key);
    const kept = items.slice(-POSTS_MAX);
    this.places.set(key, {
      items: kept,
      atStart: atStart && kept.length === items.length,
      atEnd,
      openedAt: Date.now(),
    });
    this.trim();
  };

  /**
   * Returns the saved posts of a conversation, or of one of its threads.
   * @param {string} name
   * @param {number} [inThread] Any post of the thread.
   * @param {Post} [single] Stands in for a place that was never opened: the post that its list shows.
   * @returns {Excerpt | undefined}
   */
  find(name, inThread, single) {
    for (const [key, excerpt] of this.places) {
      const { name: saved, root } = parsePlace(key);
      const matches = inThread
        ? root && excerpt.items.some(({ seq }) => seq === inThread)
        : root === undefined;
      if (saved === name && matches && excerpt.items.length) return excerpt;
    }
    return single && { items: [single], atStart: Boolean(inThread), atEnd: true };
  }

  /** @param {RecentPosts['places']} others Where both have posts of a place, the later visit wins. */
  merge(others) {
    const all = [...others, ...this.places].sort(([, a], [, b]) => a.openedAt - b.openedAt);
    this.places = new Map();
    for (const [key, excerpt] of all) {
      if (!excerpt.items.length && this.places.get(key)?.items.length) continue;
      this.places.delete(key);
      this.places.set(key, excerpt);
    }
  }

  trim() {
    for (const [key, { openedAt }] of this.places) {
      if (this.places.size > PLACES_MAX || Date.now() - openedAt > AGE_MAX_MS) this.places.delete(key);
    }
  }

  /** @param {(name: string) => boolean} selects Gets each conversation's name. */
  drop(selects) {
    for (const key of this.places.keys()) if (selects(parsePlace(key).name)) this.places.delete(key);
  }

  /**
   * @param {(name: string) => boolean} selects These places have missed events. They stay listed for
   *   `refill`.
   */
  invalidate(selects = () => true) {
    for (const [key, excerpt] of this.places) {
      if (selects(parsePlace(key).name)) Object.assign(excerpt, { items: [], atEnd: false });
    }
  }

  /** @param {BoardEvent} event */
  apply(event) {
    if (event.event === 'stale') {
      this.invalidate((name) => (event.channel ? name === `#${event.channel}` : name[0] === '@'));
    }
    const changed =
      'post' in event ? placeOf(event.post, this.user) : 'channel' in event && `#${event.channel}`;
    for (const [key, excerpt] of this.places) {
      const { name, root } = parsePlace(key);
      if (name !== changed) continue;
      if (event.event === 'post') append(excerpt, event.post, root);
      else excerpt.items = excerpt.items.flatMap((post) => revise(post, event));
    }
  }
}

/** @type {(excerpt: Excerpt, post: Post, root?: number) => void} */
const append = (excerpt, post, root) => {
  const last = excerpt.items.at(-1);
  if (root === LIST || (root && post.thread !== root) || (last && place(post) <= place(last))) return;
  const followsLast = Boolean(root) || !post.channel || post.seq === (last?.seq ?? 0) + 1;
  excerpt.atEnd &&= followsLast && excerpt.items.length < POSTS_MAX;
  if (excerpt.atEnd) excerpt.items.push(post);
};

/** @type {(post: Post, event: BoardEvent) => Post | []} */
const revise = (post, event) => {
  if (event.event === 'edit') return place(event.post) === place(post) ? event.post : post;
  if (event.event === 'reactions') return withReactions(post, event);
  if (event.event === 'votes') return withVotes(post, event);
  if (event.event !== 'channel') return post;
  const isGone = post.seq <= (event.apagado_ate ?? 0) || overlaps(fromBounds(event.em_massa), post.seq);
  return isGone || !event.settings ? [] : post;
};
