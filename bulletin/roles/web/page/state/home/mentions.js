// @ts-check
// The mentions of the user, and the replies to their posts and in the threads that they follow.

import { read } from '../../api/ask.js';
import { PAGE_POSTS_MAX } from '../../basics/limits.js';
import { namesUser } from '../../model/formatting/mention.js';
import { placeKey, rootOf } from '../../model/places.js';
import { isForUser } from '../unread/attention.js';
import { LiveRows, keyOf } from './live-rows.js';

const PAGE = 20;
const UNREAD_LOADED_MAX = 200;
const SEARCHED_MAX = 1000; // posts that are loaded to find every unread thread and mention by name
/** How directly an unread post addresses the user. */
const Rank = { READ: 0, REPLY: 1, EVERYBODY: 2, NAME: 3 };

const threadKey = (/** @type {Post} */ post) => keyOf(post, rootOf(post));

export class Mentions {
  hasOlder = false;
  #wanted = PAGE;

  /** @param {import('../store.js').Store} store */
  constructor(store) {
    this.store = store;
    /**
     * A row without `isListed` is the root of a listed reply.
     * @type {LiveRows<{post: Post, isListed?: boolean}, {posts: Post[], roots: Post[], more: boolean}>}
     */
    this.rows = new LiveRows(store, {
      read: () => this.#read(),
      fill: ({ posts, roots, more }) => {
        for (const post of roots) this.rows.put({ post });
        for (const post of posts) this.rows.put({ post, isListed: true });
        this.hasOlder = more;
      },
      apply: (change) => this.#apply(change),
    });
  }

  get #posts() {
    return this.rows.all.flatMap(({ post, isListed }) => (isListed ? post : []))
      .sort((a, b) => b.clock - a.clock);
  }

  /**
   * Returns one post for each thread: its first unread one of the highest `Rank`, or else its newest.
   * The threads are sorted by that rank, and then the newest come first.
   * An archived space's threads are listed as read, because the badges don't count them.
   * Group conversations are left out, read or not, because Home may be on a projector.
   * So is an `@all` in a muted channel.
   */
  get threads() {
    const { unread, isArchivedInSpace, isMuted, user } = this.store;
    const isShown = (/** @type {Post} */ post) => !this.store.isGroup(`#${post.channel}`)
      && !(post.todos && isMuted(post.channel ?? '') && !namesUser(post, user));
    const rank = (/** @type {Post} */ post) => {
      if (!unread.has(post) || isArchivedInSpace(`#${post.channel}`)) return Rank.READ;
      if (unread.isNamed(`#${post.channel}`, post.seq)) return Rank.NAME;
      return post.todos ? Rank.EVERYBODY : Rank.REPLY;
    };
    /** @type {Map<string, Post>} */
    const posts = new Map();
    for (const post of this.#posts.filter(isShown)) {
      const other = posts.get(threadKey(post));
      if (!other || rank(post) >= Math.max(Rank.REPLY, rank(other))) posts.set(threadKey(post), post);
    }
    const visible = new Map(this.rows.all.map(({ post }) => [keyOf(post), post]));
    return [...posts].map(([key, post]) => ({
      key,
      post,
      root: post.responde ? visible.get(key) : undefined,
      count: isArchivedInSpace(`#${post.channel}`) ? 0 : this.unreadInThread(post),
      isCall: rank(post) > Rank.REPLY,
    })).sort((a, b) => Math.sign(b.count) - Math.sign(a.count) || rank(b.post) - rank(a.post));
  }

  /** @param {Post} post Returns how many unread posts of its thread are for the user. */
  unreadInThread(post) {
    return [...this.store.unread.mentions(`#${post.channel}`)]
      .filter(([seq, root]) => seq === post.seq || root === (rootOf(post) ?? post.seq)).length;
  }

  loadOlder() {
    this.#wanted = this.#posts.length + PAGE;
    this.rows.isOutdated = true;
    return this.rows.refresh();
  }

  async #read() {
    const { channels, unread } = this.store;
    const mentions = [...channels.keys()].map((channel) => `#${channel}`)
      .flatMap((name) => [...unread.mentions(name)].map(([seq, root]) => ({ name, seq, root })));
    const wanted = Math.max(this.#wanted, Math.min(mentions.length, UNREAD_LOADED_MAX));
    // Threads are read in any order, and a busy one must not push the others out of the list.
    const missing = new Set(
      mentions.map(({ name, seq, root = seq }) => placeKey(name, unread.isNamed(name, seq) ? seq : root)));
    /** @type {Post[][]} */
    const [posts, roots] = [[], []];
    let more = true;
    while (more && (posts.length < wanted || (missing.size && posts.length < SEARCHED_MAX))) {
      const needed = posts.length < wanted ? wanted - posts.length : posts.length;
      const [limit, before] = [Math.min(PAGE_POSTS_MAX, needed), posts.at(-1)?.clock];
      const page = await read('mentions', { roots: true, limit, ...(before && { before }) });
      posts.push(...page.messages);
      for (const post of page.messages) for (const key of [keyOf(post), threadKey(post)]) missing.delete(key);
      roots.push(...(page.quoted ?? []));
      more = page.more && page.messages.length > 0;
    }
    return { posts, roots, more };
  }

  /** @param {Change} change */
  #apply(change) {
    const { rows } = this;
    if (change.event === 'recount') rows.isOutdated = true; // such as after a block, or unfollowing
    if (!('post' in change) || !change.post.channel) return;
    const { event, post, quoted } = change;
    const [row, isMine] = [rows.byKey.get(keyOf(post)), isForUser(change)];
    if (row) row.post = post;
    if (post.deleted || isMine === undefined || isMine === Boolean(row?.isListed)) return;
    // Only the board knows whom an old post is for: its @all may be from before the user joined.
    if (event === 'edit' && !this.store.unread.has(post)) rows.isOutdated = true;
    else {
      if (quoted && !quoted.responde && !rows.byKey.has(keyOf(quoted))) rows.put({ post: quoted });
      rows.put({ post, isListed: isMine });
      this.#trim();
    }
  }

  /** The page may be open for weeks. */
  #trim() {
    const posts = this.#posts;
    const kept = posts.filter((post, index) => index < this.#wanted + UNREAD_LOADED_MAX
      || (index < SEARCHED_MAX && this.store.unread.mentions(`#${post.channel}`).has(post.seq)));
    const keys = new Set(kept.flatMap((post) => [keyOf(post), threadKey(post)]));
    this.hasOlder ||= kept.length < posts.length;
    this.rows.drop(({ post }) => !keys.has(keyOf(post)));
  }
}
