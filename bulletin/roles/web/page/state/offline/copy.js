// @ts-check
// Keeps a snapshot of the store in IndexedDB, so that the page opens without a connection.
// All tabs share one copy. The tab that was last in front takes over its posts, and alone saves it.

import { ignoreRefusal, insist, random, read } from '../../api/ask.js';
import { coalesced } from '../../basics/coalesced.js';
import { database } from '../../basics/database.js';
import { isShared } from '../../basics/shared-computer.js';
import { local } from '../../basics/storage.js';
import { logIndexOf } from '../follower.js';
import { cachePage, clearPrivateCaches, keepOnlyPictures } from './caches.js';
import { AGE_MAX_MS, RecentPosts } from './recent-posts.js';
import { refill } from './refill.js';

const KEY = 'copy';
const WRITER = 'copy-writer';
const FORMAT = 3; // raise it when a `snapshot` changes
const SAVE_DELAY_MS = 10_000; // a page that goes into the background saves at once
const LOSSES = ['settings', 'channels', 'channel']; // the events that can take a channel away
const CHARACTERS_MAX = 4_000_000; // of the posts, as JSON
// Chromium stores a value above this size in a file of its own, and deletes that when the value is replaced.
// A smaller one stays in the database's files for long, with posts that have since expired or been deleted.
const PADDING_BYTES = 65_536;
// A day's changes cost more than the page's load, so a crowd drops its old copies and refills them slowly.
const CROWD_PEOPLE = 100;
const CROWD_LAG_MAX = 1000; // log entries

/**
 * @typedef {object} Copy
 * @property {number} format
 * @property {string} user
 * @property {number} savedAt
 * @property {string} cursor The board's changes up to here are applied.
 * @property {ReturnType<import('../store.js').Store['snapshot']>} state
 * @property {ReturnType<import('../home/home.js').HomeState['snapshot']>} home
 * @property {RecentPosts['places']} places
 * @property {Uint8Array} padding It is random, because the browser compresses the value.
 */

/** @param {Copy} copy Offline, no refusal tells a guest that their access has ended. */
function expiryOf({ savedAt, state }) {
  const { visitante_ate: end } = /** @type {AccountSettings} */ (state.fields.settings);
  return Math.min(savedAt + AGE_MAX_MS, end ? 1000 * end : Infinity);
}

export const wipeCopy = () => Promise.all([database.remove(KEY), clearPrivateCaches()]);

export class OfflineCopy {
  /** Whether the browser has refused to store the copy. */
  hasFailed = false;
  #maySave = false;
  #isWiped = false;
  #timer = 0;
  #id = random(8);
  /** @type {string[]} The channels in the last save. */
  #savedChannels = [];
  /** @type {Promise<Copy | null>} The copy of the last visit, or of another tab. */
  #stored = Promise.resolve(null);

  /**
   * @param {import('../store.js').Store} store
   * @param {{cursor: string, inTurn: (job: () => Promise<unknown>) => Promise<unknown>}} follower
   * @param {import('../home/home.js').HomeState} home Its saved rows are never adopted: a load replaces them.
   */
  constructor(store, follower, home) {
    this.home = home;
    this.store = store;
    this.follower = follower;
    if (!isSecureContext) return; // without HTTPS, the page could not open from a copy
    if (isShared()) return;
    this.#takeOver();
    store.onChange(({ event, missed }) => {
      if (event === 'loaded' || (event === 'stale' && missed)) this.#update();
      if (event !== 'present') this.saveSoon();
      // A lost channel's posts must not wait for the next save. During a load, nothing is saved.
      if (LOSSES.includes(event) && this.#savedChannels.some((channel) => !store.channels.has(channel))) {
        follower.inTurn(async () => void this.#save());
      }
    });
    const comeToFront = () => this.#isWriter() || this.#takeOver();
    addEventListener('focus', comeToFront);
    document.addEventListener('visibilitychange', () => {
      if (!document.hidden) comeToFront();
      else if (this.#timer) this.#save();
    });
  }

  #isWriter = () => local.get(WRITER) === this.#id;

  #takeOver() {
    if (!document.hidden) local.set(WRITER, this.#id);
    this.#maySave = false;
    this.#stored = this.#read();
    if (this.store.isLoaded) this.#update();
  }

  async #read() {
    /** @type {Copy | undefined} */
    const copy = await database.get(KEY);
    if (copy?.format === FORMAT && copy.user === this.store.user && Date.now() < expiryOf(copy)) return copy;
    if (copy) await wipeCopy();
    return null;
  }

  /** Fills the store from the last visit, unless the board has answered by now. */
  async restore() {
    const copy = await this.#stored;
    if (!copy || this.store.ready) return;
    this.store.recent.places = structuredClone(copy.places); // the load empties these, before `#adopt`
    this.store.recent.trim();
    this.home.restore(copy.home);
    this.store.restore(copy.state);
  }

  async #update() {
    // Each attempt takes a turn of its own, so that live events pass between retries.
    await insist(async () => {
      const copy = await this.#stored; // not in turn, or a database that hangs would hold up all events
      await this.follower.inTurn(async () => this.#maySave || this.#adopt(copy));
    });
    this.#refill();
  }

  #refill = coalesced(() => refill(this.store.recent).then(() => this.saveSoon()));

  /** @param {Copy | null} copy Its posts are brought up to date, and added to those of this tab. */
  async #adopt(copy) {
    const { store } = this;
    if (copy?.places.size) {
      const { cursor } = copy;
      const lag = logIndexOf(this.follower.cursor) - logIndexOf(cursor);
      /** @type {{complete: boolean, deliveries: {events: BoardEvent[]}[]} | undefined} */
      const changes = store.online > CROWD_PEOPLE && lag > CROWD_LAG_MAX
        ? undefined
        : await read('changes', { cursor, reaction_counts: true, caches_people: true })
          .catch(ignoreRefusal);
      const old = Object.assign(new RecentPosts(store.user), { places: copy.places });
      if (!changes?.complete) old.invalidate();
      else for (const event of changes.deliveries.flatMap(({ events }) => events)) old.apply(event);
      old.drop((name) => !store.mayExist(name));
      store.recent.merge(old.places);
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
    if (!cursor || this.#isWiped || !this.#maySave || !this.#isWriter()) return;
    this.#savedChannels = [...store.channels.keys()];
    store.recent.trim();
    store.dropExpired();
    let room = CHARACTERS_MAX;
    const fitting = store.recent.ranked().filter(([, { items }]) => (room -= JSON.stringify(items).length) > 0);
    const posts = fitting.flatMap(([, { items }]) => items);
    const photos = [...store.profiles.values()].map(({ photo }) => photo);
    keepOnlyPictures(new Set([...photos, ...posts.flatMap(({ arquivos = [] }) => arquivos.map(({ id }) => id))]));
    const home = this.home.snapshot();
    const onHome = [...home.spaces, ...home.mentions, ...home.drafts].map(({ post }) => post);
    /** @type {Copy} */
    const copy = {
      format: FORMAT,
      user: store.user,
      savedAt: Date.now(),
      cursor,
      state: store.snapshot([...posts, ...onHome]),
      home,
      places: new Map(fitting.reverse()),
      padding: crypto.getRandomValues(new Uint8Array(PADDING_BYTES)),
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
