// @ts-check
// The requests that fill the store: all of them at the start, and later only those that an event calls for.

import {
  beforeReply, expectBoard, holdPosts, holdReads, ignoreRefusal, insist, onEtcdFull, read,
} from '../api/ask.js';
import { loadInBatch } from '../api/batch.js';
import { coalesced } from '../basics/coalesced.js';
import { NEWEST_LEVEL } from '../basics/limits.js';
import { spread } from '../basics/spread.js';
import { lookUpNamesWith, shownUsers } from '../model/names/directory.js';
import { erasedAmong } from '../model/names/erased.js';
import { hasGroupName } from '../model/names/group-title.js';
import { Follower } from './follower.js';
import { knownBoard, setKnownBoard, setLargeBoard, wasLargeBoard } from './known-users.js';
import { openingReads } from './opening-reads.js';
import { NameLookup, loadNearPeople } from './people-requests.js';
import { reloadWhenSightChanges } from './sight.js';
import { fetchUnread } from './unread/requests.js';

const FIRST_CURSOR_WAIT_MS = 1000;
const HEDGE_AFTER_MS = 2000;
const STALE_MS_MIN = 500;
const STALE_MS_MAX = 8000;
// In costly reads. With less, a mass erasure overloads a board that has 1,000 open pages.
const RECOUNT_COST = 4;
const RELOAD_COST = 8;

/** Reads the user's settings. If the request stalls, a second one races it. */
function hedgedSettings() {
  const first = insist(() => read('settings'));
  let timer = 0;
  const second = new Promise((resolve) => (timer = setTimeout(resolve, HEDGE_AFTER_MS)))
    .then(() => read('settings')).catch(() => first); // only the first retries, which spares a busy board
  return Promise.race([first, second]).finally(() => clearTimeout(timer));
}

export class Loader {
  /** @type {Set<string>} The channels with unknown posts; an empty name stands for the private messages. */
  #stale = new Set();
  #staleDelay = STALE_MS_MIN;
  #staleAt = -Infinity;
  /** Whether one of them is probably stale for this user alone, who then needn't wait for a crowd. */
  #hasOwnGap = false;
  /** @type {(() => void) | undefined} Set while reads wait for the first cursor. */
  #releaseReads;
  /** @type {(() => void) | undefined} Set while the replies with posts wait for the user's blocks. */
  #releasePosts;
  /** @type {Replies.Profile[]} Those that came with the first posts. Loading the people must keep them. */
  #introduced = [];
  #settingsReads = 0;
  #hasTriedLocalLoad = false;
  /** Called for each reply from a server whose search index is behind. */
  onIncomplete = () => {};

  /**
   * @param {import('./store.js').Store} store
   * @param {() => void} replaced Called instead of a load if the board is another one than this browser knows, or an earlier state of it.
   */
  constructor(store, replaced) {
    this.store = store;
    this.replaced = replaced;
    /** The id of the board that this page shows. It stays when the board is replaced, so that late writes are refused. */
    this.boardId = knownBoard(store.user);
    expectBoard(this.boardId);
    this.follower = new Follower(store, (board, hasGoneBack) => this.#loadAll(board, hasGoneBack));
    /** Asks which posts are unread. On a new board, the user may not be registered yet. */
    this.recount = coalesced(() => insist(() => store.count(() => fetchUnread(store))).catch(ignoreRefusal));
    this.recountSoon = spread(this.recount, () => RECOUNT_COST * store.online);
    this.reloadSoon = spread(() => this.follower.reload(), () => RELOAD_COST * store.online);
    /** Reads the user's settings and the channels again. */
    this.reloadLists = coalesced(() => this.follower.inTurn(() => this.#loadLists()).catch(ignoreRefusal));
    this.reloadSettings = coalesced(() => this.follower.inTurn(() => this.#loadSettings()).catch(ignoreRefusal));
    const lookup = new NameLookup(store);
    lookUpNamesWith(lookup);
    beforeReply((reply) => {
      if (reply.incomplete) this.onIncomplete();
      return lookup.loadNamedIn(reply);
    });
    store.onChange((change) => this.#follow(change));
    reloadWhenSightChanges(store, this.reloadSoon);
    // No event says that a held upgrade is finished, but the count has the board's level.
    addEventListener('focus', () => store.isLoaded && store.upgradeLevel < NEWEST_LEVEL && this.recountSoon());
    onEtcdFull(() => this.#loadLocally());
  }

  /** Shows the board while no cursor can arrive. `isLoaded` stays false, so no read position is saved. */
  #loadLocally() {
    const { store, follower } = this;
    follower.afterNextBatch = this.reloadSoon; // no event repairs a stale reply
    if (this.#hasTriedLocalLoad) return;
    this.#hasTriedLocalLoad = store.hasFallback = true;
    follower
      .inTurn(async () => store.isLoaded || Promise.all([this.#loadLists(), loadNearPeople(store)]))
      .catch(ignoreRefusal);
  }

  /** Call this before any view reads. Their reads then share one request with the load. */
  start() {
    const { store, follower } = this;
    this.#releasePosts = holdPosts();
    if (!this.boardId) return; // a first visit shows nothing before the load
    this.#releaseReads = holdReads();
    follower.loadFirst((load) => loadInBatch(store.user, this.boardId, openingReads(store),
      async (cursor) => (cursor ? load(cursor) : this.#startWithoutBatch()), this.#introduce));
  }

  /** @param {Replies.Profile[]} people The batch brings them with their posts, ahead of the list of people. */
  #introduce = (people) => {
    this.#introduced.push(...people);
    this.store.directory.put(people);
  };

  /**
   * Whatever is read before the first cursor must be read again, so a large board waits briefly for it.
   * A small one can afford that, and shows its posts one round trip sooner.
   */
  #startWithoutBatch() {
    if (!wasLargeBoard(this.store.user)) this.#readWithoutCursor();
    else setTimeout(() => this.#releaseReads && this.#readWithoutCursor(), FIRST_CURSOR_WAIT_MS);
  }

  #readWithoutCursor() {
    this.#allowReads();
    this.#readSettings().catch(ignoreRefusal); // not in turn, or a stalled request would delay the load
  }

  #allowReads() {
    this.#releaseReads?.();
    this.#releaseReads = undefined;
  }

  /**
   * @param {string} board The board's id.
   * @param {boolean} hasGoneBack
   */
  async #loadAll(board, hasGoneBack) {
    setKnownBoard(this.store.user, board);
    if (hasGoneBack || (this.boardId && this.boardId !== board)) {
      this.store.unread.positions.clear(); // saving these would mark the board's next posts as read
      this.store.isLoaded = false;
      return this.replaced();
    }
    this.boardId = board;
    expectBoard(board);
    if (this.#releaseReads) this.#allowReads();
    else this.store.signal({ event: 'loading' }); // what the views have read so far may lack changes
    await Promise.all([this.#loadLists(), loadNearPeople(this.store, this.#introduced)]);
    setLargeBoard(this.store.user, !this.store.directory.isComplete);
    this.store.recent.invalidate(); // their events are lost
    this.store.isLoaded = true;
    this.store.signal({ event: 'loaded' });
  }

  /** Returns the user's settings. Posts wait meanwhile, since another device may have blocked somebody. */
  async #readSettings() {
    const { store } = this;
    const number = ++this.#settingsReads;
    let isFirst = false;
    this.#releasePosts ??= holdPosts();
    try {
      const { settings } = await hedgedSettings();
      isFirst = !store.hasSettings;
      if (isFirst) store.setSettings(settings);
      else if (number === this.#settingsReads) store.setBlocks(settings);
      return settings;
    } finally {
      // After a refused first load, posts wait for the next one.
      if (isFirst || (store.hasSettings && number === this.#settingsReads)) {
        this.#releasePosts?.();
        this.#releasePosts = undefined;
      }
    }
  }

  async #loadSettings() {
    const { store } = this;
    store.setSettings(await this.#readSettings());
    // No event names a group that the user has left, and an older post or list may have brought its channel back.
    if (store.namedChannels().some(hasGroupName)) await this.#loadLists();
  }

  async #loadLists() {
    const [settings, list] = await Promise.all([this.#readSettings(), this.#channels()]);
    this.store.setSettings(settings);
    const isNewBrowser = !this.store.proven && !this.store.unread.positions.all.size;
    // Not in parallel: if the settings were newer than the count, the events in between would seem to change
    // nothing.
    await this.recount();
    if (isNewBrowser) this.store.unread.skipBacklog();
    this.store.setChannels(list);
  }

  /** @returns {Promise<Replies.ChannelNames>} */
  async #channels() {
    const list = await insist(() => read('channels'));
    while (list.more) {
      const page = await insist(() => read('channels', { since: list.channels.at(-1) }));
      list.channels = [...list.channels, ...page.channels];
      list.seqs = [...(list.seqs ?? []), ...(page.seqs ?? [])];
      list.arquivados = [...(list.arquivados ?? []), ...(page.arquivados ?? [])];
      for (const name of /** @type {const} */ (['titulos', 'espacos', 'titulos_espacos'])) {
        list[name] = { ...list[name], ...page[name] };
      }
      list.more = page.more;
    }
    return list;
  }

  /** @param {Change} change */
  #follow(change) {
    if (change.event === 'account') this.reloadSettings();
    // No event removes the name from deleted posts, reactions and votes.
    else if (change.event === 'erased' && erasedAmong(shownUsers, change).length) this.reloadSoon();
    else if (change.event === 'recount' && !change.isShared) this.recount();
    else if (change.event === 'recount' || (change.event === 'post' && change.hasGap)) this.recountSoon();
    else if (change.event === 'stale') this.#expire(change.channel ?? '', change.missed || !change.channel);
    else if (change.event === 'channel' && change.hasGap) this.#expire(change.channel, true);
  }

  /**
   * Has a stream read again. While a flood goes on, the delay grows, since every page does the same.
   * @param {string} channel
   * @param {boolean} isOwnGap
   */
  #expire(channel, isOwnGap) {
    this.#hasOwnGap ||= isOwnGap;
    const isScheduled = this.#stale.size > 0;
    this.#stale.add(channel);
    if (isScheduled) return;
    const isFlood = Date.now() - this.#staleAt < 2 * STALE_MS_MAX;
    this.#staleDelay = isFlood ? Math.min(2 * this.#staleDelay, STALE_MS_MAX) : STALE_MS_MIN;
    setTimeout(() => this.#reloadStale(), this.#staleDelay * (0.5 + Math.random()));
  }

  #reloadStale() {
    const stale = [...this.#stale];
    this.#stale.clear();
    this.#staleAt = Date.now();
    this.store.signal({ event: 'reloaded', streams: stale });
    if (this.#hasOwnGap) this.recount();
    else this.recountSoon();
    this.#hasOwnGap = false;
  }
}
