// @ts-check
// Decides when Home's rows are read: at a load, at the user's navigation, and when their spaces change.

import { QUOTE_CHARACTERS_MAX } from '../../basics/limits.js';
import { spread } from '../../basics/spread.js';
import { rootOf } from '../../model/places.js';
import { ThreadDrafts } from './drafts.js';
import { Mentions } from './mentions.js';
import { Spaces } from './spaces.js';

/** @param {{post: Post}} row */
function asStandIn({ post, ...summary }) {
  const isCut = [...post.message].length === QUOTE_CHARACTERS_MAX;
  return { ...post, summary, isCut, message: isCut ? `${post.message}…` : post.message };
}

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
    this.drafts = new ThreadDrafts(store);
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
    const { settings } = this.store;
    const roles = this.spaces.sources.sort()
      .map((name) => [name, Boolean(settings.fios_moderados?.includes(name))]);
    return JSON.stringify(roles);
  }

  /** Reads whatever is outdated. The sidebar and the offline copy need the spaces even if Home is closed. */
  refresh() {
    const { spaces, mentions, drafts, isOpen } = this;
    return Promise.all([spaces.rows.refresh(), isOpen && mentions.rows.refresh(), isOpen && drafts.refresh()]);
  }

  /** @param {boolean} isOpen Whether the user has gone to Home, or else to a conversation. */
  navigated(isOpen) {
    this.isOpen = isOpen;
    if (isOpen || this.store.settings.fios_moderados?.length) this.refresh();
  }

  /**
   * Returns the posts that Home has of a conversation or a thread, for reading without a connection.
   * They are in order, but may have gaps.
   * @param {string} name
   * @param {number} [seq] The post that the address names.
   */
  standIns(name, seq) {
    const [listed, mentions] = [this.spaces, this.mentions]
      .map(({ rows }) => rows.all.filter(({ post }) => `#${post.channel}` === name));
    const rows = new Map([...mentions, ...listed].map((row) => [row.post.seq, row]));
    const sorted = [...rows.values()].sort((a, b) => a.post.seq - b.post.seq);
    const linked = rows.get(seq ?? 0);
    if (this.store.isThreaded(name)) {
      const root = linked && rootOf(linked.post);
      return root && rows.has(root) ? sorted.filter(({ post }) => rootOf(post) === root).map(asStandIn) : [];
    }
    // Mentions can be months apart, so each stands alone.
    if (linked && !listed.includes(linked)) return [asStandIn(linked)];
    return sorted.filter((row) => listed.includes(row)).map(asStandIn);
  }

  snapshot() {
    const { spaces, mentions, drafts } = this;
    return {
      channels: spaces.channels,
      spaces: spaces.snapshot(),
      mentions: mentions.rows.snapshot(),
      drafts: drafts.rows.snapshot(),
    };
  }

  /** @param {ReturnType<HomeState['snapshot']>} snapshot */
  restore({ channels, spaces, mentions, drafts }) {
    this.spaces.channels = channels;
    for (const row of spaces) this.spaces.rows.put(row);
    for (const row of mentions) this.mentions.rows.put(row);
    for (const row of drafts) this.drafts.rows.put(row);
  }
}
