// @ts-check
// Keeps a snapshot of the store in IndexedDB, so that the page opens without a connection.

import { ignoreRefusal, insist, read } from '../../api/ask.js';
import { database } from '../../basics/database.js';
import { cachePage, clearPrivateCaches, keepOnlyPictures } from './caches.js';
import { AGE_MAX_MS, RecentPosts } from './recent-posts.js';
import { refill } from './refill.js';

const KEY = 'copy';
const FORMAT = 1; // raise it when `Store.snapshot` changes
const SAVE_DELAY_MS = 10_000; // a page that goes into the background saves at once
const CHARACTERS_MAX = 4_000_000; // of the posts, as JSON

/**
 * @typedef {object} Copy
 * @property {number} format
 * @property {string} user
 * @property {number} savedAt
 * @property {string} cursor The board's changes up to here are applied.
 * @property {ReturnType<import('../store.js').Store['snapshot']>} state
 * @property {RecentPosts['places']} places
 */

export const wipeCopy = () => Promise.all([database.remove(KEY), clearPrivateCaches()]);

export class OfflineCopy {
  /** Whether the browser has refused to store the copy. */
  hasFailed = false;
  #maySave = false;
  #isWiped = false;
  #timer = 0;
  /** @type {Promise<Copy | null>} The copy of the last visit. */
  #stored;

  /**
   * @param {import('../store.js').Store} store
   * @param {{cursor: string, inTurn: (job: () => Promise<unknown>) => Promise<unknown>}} follower
   */
  constructor(store, follower) {
    this.store = store;
    this.follower = follower;
    // Without HTTPS, the page could not open from a copy.
    this.#stored = isSecureContext ? this.#read() : Promise.resolve(null);
    store.onChange(({ event }) => {
      if (event === 'loaded' && isSecureContext) this.#update();
      if (event !== 'present') this.saveSoon();
    });
    document.addEventListener('visibilitychange', () => document.hidden && this.#timer && this.#save());
  }

  async #read() {
    /** @type {Copy | undefined} */
    const copy = await database.get(KEY);
    if (copy?.format === FORMAT && copy.user === this.store.user && Date.now() - copy.savedAt < AGE_MAX_MS) {
      return copy;
    }
    if (copy) await wipeCopy();
    return null;
  }

  /** Fills the store from the last visit, unless the board has answered by now. */
  async restore() {
    const copy = await this.#stored;
    if (!copy || this.store.ready) return;
    this.store.recent.places = structuredClone(copy.places); // the load empties these, before `#adopt`
    this.store.recent.trim();
    this.store.restore(copy.state);
  }

  async #update() {
    if (!this.#maySave) await this.follower.inTurn(() => this.#adopt());
    await refill(this.store.recent);
    this.saveSoon();
  }

  /** Applies what has changed since the last visit to its posts, and adds them to those of this one. */
  async #adopt() {
    const { store } = this;
    const copy = await this.#stored;
    /** @type {{complete: boolean, deliveries: {events: BoardEvent[]}[]} | undefined} */
    const changes =
      copy?.places.size &&
      (await insist(() => read('changes', { cursor: copy.cursor, reaction_counts: true })).catch(
        ignoreRefusal,
      ));
    if (copy?.places.size) {
      const old = Object.assign(new RecentPosts(store.user), { places: copy.places });
      if (!changes?.complete) old.invalidate();
      else for (const event of changes.deliveries.flatMap(({ events }) => events)) old.apply(event);
      old.drop((name) => !store.exists(name));
      for (const [key, excerpt] of store.recent.places) if (excerpt.items.length) old.keep(key, excerpt);
      store.recent.places = old.places;
    }
    this.#stored = Promise.resolve(null);
    this.#maySave = true;
    this.#save().then(cachePage);
  }

  saveSoon() {
    if (this.#maySave) this.#timer ||= setTimeout(() => this.#save(), SAVE_DELAY_MS);
  }

  async #save() {
    const { store, follower: { cursor } } = this;
    clearTimeout(this.#timer);
    this.#timer = 0;
    if (!cursor || this.#isWiped) return;
    store.recent.trim();
    let room = CHARACTERS_MAX;
    const fitting = [...store.recent.places]
      .reverse()
      .filter(([, { items }]) => (room -= JSON.stringify(items).length) > 0);
    const posts = fitting.flatMap(([, { items }]) => items);
    keepOnlyPictures(new Set(posts.flatMap(({ arquivos = [] }) => arquivos.map(({ id }) => id))));
    /** @type {Copy} */
    const copy = {
      format: FORMAT,
      user: store.user,
      savedAt: Date.now(),
      cursor,
      state: store.snapshot(posts),
      places: new Map(fitting.reverse()),
    };
    this.hasFailed = !(await database.set(KEY, copy));
    // the previous copy may have posts that were deleted since
    if (this.hasFailed) await database.remove(KEY);
  }

  /** Removes the copy, and saves no other. */
  wipe() {
    this.#isWiped = true;
    return wipeCopy();
  }
}
