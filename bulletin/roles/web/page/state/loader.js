// @ts-check
// The requests that fill the store: all of them at the start, and later only those that an event calls for.

import { expectBoard, ignoreRefusal, insist, read } from '../api/ask.js';
import { coalesced } from '../basics/coalesced.js';
import { hasGroupName } from '../model/names/group-title.js';
import { Follower } from './follower.js';

const COUNTED_CHANNELS = 2; // whose posts are fetched, to leave those that were read in their threads out of the counts
const INBOX_POSTS = 500;
const STALE_MS_MIN = 500;
const STALE_MS_MAX = 8000;

/** @type {(operation: string, fields?: object) => Promise<any>} */
const ask = (operation, fields) => insist(() => read(operation, fields));

export class Loader {
  /** @type {Set<string>} The channels with unknown posts; an empty name stands for the private messages. */
  #stale = new Set();
  #staleDelay = STALE_MS_MIN;
  #staleAt = -Infinity;

  /**
   * @param {import('./store.js').Store} store
   * @param {() => void} replaced Called instead of a load if the board is another one than this browser knows, or an earlier state of it.
   */
  constructor(store, replaced) {
    this.store = store;
    this.replaced = replaced;
    /** The id of the board that this page shows. It stays when the board is replaced, so that late writes are refused. */
    this.boardId = store.marks.board();
    expectBoard(this.boardId);
    this.follower = new Follower(store, (board, hasGoneBack) => this.#loadAll(board, hasGoneBack));
    /** Reads the user's settings and the channels again. */
    this.reloadLists = coalesced(() => this.follower.inTurn(() => this.#loadLists()).catch(ignoreRefusal));
    this.reloadSettings = coalesced(() => this.follower.inTurn(() => this.#loadSettings()).catch(ignoreRefusal));
    store.onChange((change) => this.#follow(change));
  }

  /**
   * @param {string} board The board's id.
   * @param {boolean} hasGoneBack
   */
  async #loadAll(board, hasGoneBack) {
    this.store.marks.setBoard(board);
    if (hasGoneBack || (this.boardId && this.boardId !== board)) {
      this.store.seen.clear(); // saving these would mark the board's next posts as read
      this.store.threads.clear();
      return this.replaced();
    }
    this.boardId = board;
    expectBoard(board);
    this.store.signal({ event: 'loading' });
    await Promise.all([this.#loadLists(), this.#loadPeople(), this.#loadInbox()]);
    this.store.signal({ event: 'loaded' });
    this.#discount([...this.store.channels.keys()]); // events need not wait for it: a post never counts again
  }

  async #loadSettings() {
    const { store } = this;
    store.setSettings((await ask('settings')).settings);
    // No event names a group that the user has left, and an older post or list may have brought its channel back.
    if (store.namedChannels().some(hasGroupName)) await this.#loadLists();
  }

  async #loadLists() {
    const [{ settings }, list] = await Promise.all([ask('settings'), this.#channels()]);
    const isNewDevice = 'canais' in settings && this.store.marks.missing();
    const unread = isNewDevice ? await ask('unread').catch(ignoreRefusal) : undefined;
    this.store.setSettings(settings);
    this.store.setChannels(list, unread?.channels);
  }

  /** @returns {Promise<ChannelList>} */
  async #channels() {
    const list = await ask('channels');
    while (list.more) {
      const page = await ask('channels', { since: list.channels.at(-1) });
      for (const name of ['channels', 'seqs', 'arquivados']) list[name] = [...(list[name] ?? []), ...(page[name] ?? [])];
      Object.assign(list, { titulos: { ...list.titulos, ...page.titulos }, more: page.more });
    }
    return list;
  }

  async #loadPeople() {
    /** @type {Profile[]} */
    const people = [];
    for (let more = true; more; ) {
      const page = await ask('people', people.length ? { since: people.at(-1)?.name } : {});
      people.push(...page.people);
      more = page.more && page.people.length > 0;
    }
    this.store.apply({ event: 'people', people });
  }

  async #loadInbox() {
    // On a new board, the user may not be registered yet.
    const page = await ask('history', { limit: INBOX_POSTS, skip_bulk_deleted: true }).catch(ignoreRefusal);
    // One sender may have filled the page.
    const unread = page?.more ? await ask('unread', { private: true }).catch(ignoreRefusal) : undefined;
    this.store.setInbox(page?.messages ?? [], unread?.channels);
  }

  /**
   * Only this browser may know what was read in threads. Own and deleted posts come with the mentions; see state/unread/watcher.js.
   * @param {string[]} channels
   */
  async #discount(channels) {
    const { store } = this;
    const partlyRead = channels.filter((name) => store.unread(`#${name}`) && store.threads.furthest(name) > store.countedFrom(name));
    for (const channel of partlyRead.slice(0, COUNTED_CHANNELS)) {
      const range = { since: store.countedFrom(channel), before: store.threads.furthest(channel) + 1, limit: 100 };
      const page = await ask('history', { channel, ...range }).catch(ignoreRefusal);
      store.discount(page?.messages ?? []);
      store.signal({ event: 'counts' });
    }
  }

  /** @param {Change} change */
  #follow(change) {
    if (change.event === 'account') this.reloadSettings();
    else if (change.event === 'unread' && change.name[0] === '#') this.#discount([change.name.slice(1)]);
    else if (change.event === 'stale') this.#expire(change.channel ?? '');
    else if (change.event === 'channel' && change.hasGap) this.#expire(change.channel);
  }

  /**
   * Has a stream read again. While a flood goes on, the delay grows, since every page does the same.
   * @param {string} channel
   */
  #expire(channel) {
    const isScheduled = this.#stale.size > 0;
    this.#stale.add(channel);
    if (isScheduled) return;
    const isFlood = Date.now() - this.#staleAt < 2 * STALE_MS_MAX;
    this.#staleDelay = isFlood ? Math.min(2 * this.#staleDelay, STALE_MS_MAX) : STALE_MS_MIN;
    setTimeout(() => this.#reloadStale(), this.#staleDelay * (0.5 + Math.random()));
  }

  async #reloadStale() {
    const stale = [...this.#stale];
    this.#stale.clear();
    this.#staleAt = Date.now();
    if (stale.includes('')) await this.follower.inTurn(() => this.#loadInbox());
    this.store.signal({ event: 'reloaded', streams: stale });
    await this.#discount(stale);
  }
}
