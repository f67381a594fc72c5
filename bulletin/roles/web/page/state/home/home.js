// @ts-check
// Decides when Home's rows are read: at a load, at the user's navigation, and when their spaces change.

import { spread } from '../../basics/spread.js';
import { placeKey } from '../../model/places.js';
import { Mentions } from './mentions.js';
import { Spaces } from './spaces.js';

const EXCERPT_LENGTH = 500; // the board cuts a text there

export class HomeState {
  isOpen = false;
  #membership = '';

  /**
   * @param {import('../store.js').Store} store
   * @param {() => import('../writing/outbox.js').Entry[]} unsent Returns the outbox's entries.
   */
  constructor(store, unsent) {
    this.store = store;
    this.spaces = new Spaces(store, unsent);
    this.mentions = new Mentions(store);
    const refreshSoon = spread(() => this.refresh(), () => store.online);
    store.onChange(({ event }) => {
      if (!store.isLoaded || !['loaded', 'settings', 'channels', 'channel', 'counts'].includes(event)) return;
      const before = this.#membership;
      this.#membership = this.#currentMembership();
      if (event === 'loaded') this.refresh();
      else if (before !== this.#membership) {
        this.spaces.rows.isOutdated = true;
        refreshSoon();
      }
    });
  }

  #currentMembership() {
    const { spaces, archived, threaded, announcements, settings, hasLevel22 } = this.store;
    const channels = [...threaded, ...announcements]
      .filter((name) => spaces.has(name) && !archived.has(name));
    const roles = channels.sort().map((name) => [name, hasLevel22, settings.fios_moderados?.includes(name)]);
    return JSON.stringify(roles);
  }

  /** Reads whatever is outdated. The sidebar and the offline copy need the spaces even if Home is closed. */
  refresh() {
    return Promise.all([this.spaces.rows.refresh(), this.isOpen && this.mentions.rows.refresh()]);
  }

  /** @param {boolean} isOpen Whether the user has gone to Home, or else to a conversation. */
  navigated(isOpen) {
    this.isOpen = isOpen;
    if (isOpen || this.store.settings.fios_moderados?.length) this.refresh();
  }

  /**
   * Returns a listed post, for opening its row without a connection.
   * @param {string} name
   * @param {number} [seq]
   * @returns {(Post & {summary: object}) | undefined}
   */
  standIn(name, seq) {
    const key = placeKey(name, seq);
    const { post, ...summary } = this.spaces.rows.byKey.get(key) ?? this.mentions.rows.byKey.get(key) ?? {};
    const isThreaded = this.store.isThreaded(name);
    if (!post) return undefined;
    // If a reply stood alone, the replies before it would count as read.
    if (isThreaded && post.responde) {
      return post.thread === seq ? undefined : this.standIn(name, post.thread);
    }
    if ([...post.message].length !== EXCERPT_LENGTH) return { ...post, summary };
    // A cut announcement must stay unread, and editing a cut question would lose its end.
    if (!isThreaded || this.store.isOwn(post)) return undefined;
    return { ...post, summary, message: `${post.message}…` };
  }

  snapshot() {
    const { spaces, mentions } = this;
    return { channels: spaces.channels, spaces: spaces.snapshot(), mentions: mentions.rows.snapshot() };
  }

  /** @param {ReturnType<HomeState['snapshot']>} snapshot */
  restore({ channels, spaces, mentions }) {
    this.spaces.channels = channels;
    for (const row of spaces) this.spaces.rows.put(row);
    for (const row of mentions) this.mentions.rows.put(row);
  }
}
