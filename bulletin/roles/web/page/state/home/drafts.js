// @ts-check
// The threads in which the user has a draft.

import { ignoreRefusal, read } from '../../api/ask.js';
import { parsePlace, placeKey } from '../../model/places.js';
import { placesWithDrafts } from '../writing/draft-storage.js';
import { LiveRows, keyOf } from './live-rows.js';

const LOADED_MAX = 30; // threads; each takes a request

export class ThreadDrafts {
  /** The posts that were last asked for. An expired one stays missing, and is not asked for again. */
  #asked = new Set();

  /** @param {import('../store.js').Store} store */
  constructor(store) {
    this.store = store;
    /** @type {LiveRows<{post: Post}, Post[]>} */
    this.rows = new LiveRows(store, {
      read: () => this.#read(),
      fill: (posts) => posts.forEach((post) => this.rows.put({ post })),
      apply: (change) => {
        if ('post' in change && this.rows.byKey.has(keyOf(change.post))) this.rows.put({ post: change.post });
      },
    });
  }

  /**
   * The threads in which the user has a draft. `post` is the thread's first post, unless that is deleted,
   * blocked or not loaded. Home may be shown on a projector, so `post` is also left out in a group
   * conversation, and if it is the user's anonymous question.
   */
  get threads() {
    const { channels, user, hasAskedAnonymously } = this.store;
    const posts = new Map(this.rows.all.map(({ post }) => [keyOf(post), post]));
    return [...new Set(placesWithDrafts(user))].flatMap((key) => {
      const { name, root } = parsePlace(key);
      if (!root || !channels.has(name.slice(1))) return [];
      const post = posts.get(key) ?? this.#copied(name, root);
      const isHidden = this.store.isGroup(name) || (post && hasAskedAnonymously(post));
      return { key, name, seq: root, post: isHidden ? undefined : post };
    });
  }

  /** @type {(name: string, seq: number) => Post | undefined} Offline, a new draft's post can't be loaded. */
  #copied = (name, seq) => {
    const { recent, isBlocked } = this.store;
    if (this.rows.byKey.has(placeKey(name, seq))) return undefined;
    const post = recent.find(name, seq)?.items.find((each) => each.seq === seq);
    return post && !post.deleted && !isBlocked(post) ? post : undefined;
  };

  get #wanted() {
    return this.threads.slice(0, LOADED_MAX).map(({ key }) => key);
  }

  refresh() {
    const wanted = this.#wanted;
    this.rows.isOutdated ||= wanted.some((key) => !this.#asked.has(key));
    return wanted.length > 0 && this.rows.refresh();
  }

  async #read() {
    const wanted = this.#wanted;
    this.#asked = new Set(wanted);
    const pages = await Promise.all(wanted.map(parsePlace).map(({ name, root: seq = 0 }) =>
      read('history', { channel: name.slice(1), since: seq - 1, limit: 1 }).catch(ignoreRefusal)));
    return pages.flatMap((page) => page?.messages ?? []);
  }
}
