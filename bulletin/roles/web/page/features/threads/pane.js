// @ts-check
// The list of a threaded channel on the screen. The open thread is an ordinary conversation, beside it or over it.

import { address, postAddress } from '../../basics/address.js';
import { arrange, element, find, icon } from '../../basics/dom.js';
import { session } from '../../basics/storage.js';
import { LIST } from '../../model/places.js';
import { without } from '../../model/ranges.js';
import { ThreadList } from '../../state/thread-list.js';
import { ScrollAnchor } from '../../widgets/anchor.js';
import { itemForKey } from '../../widgets/arrows.js';
import { THREADS_SIGN } from '../channels/kind.js';
import { isCovered } from '../conversation/reading.js';
import { newCard, updateCard } from './card.js';
import { say } from './sentences.js';

const TOP = 80; // pixels that may be scrolled out of view while the newest thread still counts as seen
const VIEWS = /** @type {const} */ (['all', 'open', 'replies']);
const LABELS = /** @type {const} */ ({ all: 'all', open: 'onlyOpen', replies: 'byReply' });
const PLUS = 'M10 4v12M4 10h12';

/** @typedef {{id: string, to: string, text: string, time: number, reply?: number, files?: Attachment[]}} Entry An entry of the outbox. */
/** @typedef {import('../../model/ranges.js').Ranges} Ranges */

/** Stores the channel in which a thread was marked as unread. Its list isn't read until the next visit. */
const HELD_LIST = 'unread-list';

export class ThreadPane {
  /** @type {ThreadList | null} */
  list = null;
  /** @type {Entry[]} New threads that the board has confirmed, while their events have not come yet. */
  #sent = [];
  /** @type {number | undefined} The list's read position when it was opened. Later threads are marked as new during this visit. */
  #listedBefore;
  /** The channel's last post when the top of the list was last in view. */
  #listedTo = 0;
  /** @type {Ranges} The unread posts that begin no listed thread. */
  #newReplies = [];
  /** @type {Map<number, number>} The first and last posts of the ranges that were seen during this visit. */
  #seen = new Map();
  /** @type {number | undefined} The root of the open thread. */
  #current;
  /** Shows that the channel had unread replies, which may be in threads far down the list. */
  #dot = element('span', { className: 'dot', role: 'img', 'aria-label': say('newReplies'), hidden: true });
  #filters = VIEWS.map((view) =>
    element('button',
      { type: 'button', id: `threads-${view}`, className: 'plain', onclick: () => this.#filter(view) },
      say(LABELS[view]), view === 'replies' ? this.#dot : ''),
  );
  #start = element('a', { id: 'threads-new' }, icon(PLUS), say('start'));
  #items = element('ol', { className: 'previews' });
  #empty = element('div', { className: 'empty', hidden: true }, icon(THREADS_SIGN), element('h2'), element('p', { className: 'muted' }));
  #older = element('button', { type: 'button', id: 'threads-older', className: 'plain', hidden: true, onclick: () => this.#showOlder() }, say('older'));
  #scroller = element('div', { className: 'scroller' }, this.#empty, this.#items, this.#older);
  /** New threads appear at the top. They must not move what the reader looks at further down. */
  #anchor = new ScrollAnchor(this.#scroller, () => (this.#scroller.scrollTop > 0 ? [...this.#items.children] : []));
  #section = element('section', { id: 'threads', 'aria-label': say('threads'), hidden: true },
    element('header', {}, element('div', { role: 'group', 'aria-label': say('filter') }, ...this.#filters), this.#start), this.#scroller);

  /**
   * @param {import('../../state/store.js').Store} board
   * @param {{outbox: {entries: () => Entry[]}, cancel: (entry: Entry) => void}} sender
   * @param {() => void} changed Has the page drawn again.
   */
  constructor(board, sender, changed) {
    this.board = board;
    this.sender = sender;
    this.outbox = sender.outbox;
    this.changed = changed;
    find('pinned')?.after(this.#section);
    this.#scroller.addEventListener('scroll', () => {
      this.#anchor.update();
      this.#see();
    }, { passive: true });
    this.#items.onkeydown = (/** @type {KeyboardEvent} */ event) => this.#step(event);
  }

  /**
   * @param {string} channel Empty if the open conversation is no threaded channel.
   * @param {boolean} hasThread Whether one of its threads is open.
   */
  open(channel, hasThread) {
    this.#section.hidden = !channel;
    find('conversation')?.classList.toggle('in-thread', Boolean(channel) && hasThread);
    this.#start.hidden = !hasThread;
    this.#start.href = address(`#${channel}`);
    if (channel === (this.list?.channel ?? '')) return;
    if (channel !== session.get(HELD_LIST)) session.remove(HELD_LIST);
    this.#sent = [];
    this.#listedBefore = this.#current = undefined;
    this.#dot.hidden = true;
    this.#listedTo = 0;
    this.#newReplies = [];
    this.#seen.clear();
    this.#replaceList(channel, 'all');
  }

  /** @param {Change} change */
  follow(change) {
    if (change.event === 'post') this.#sent = this.#sent.filter(({ id }) => id !== change.post.id);
    if (change.event === 'unread' && this.list && change.name === `#${this.list.channel}`) {
      session.set(HELD_LIST, this.list.channel);
      const listed = this.board.unread.readTo(change.name, LIST);
      this.#listedBefore = Math.min(this.#listedBefore ?? listed, listed);
    }
    this.list?.follow(change);
  }

  /** @param {Entry} entry The board has it. */
  confirmed(entry) {
    if (this.#beginsThread(entry)) this.#sent.push(entry);
  }

  /** @param {number} pages */
  scrollBy(pages) {
    this.#scroller.scrollBy({ top: pages * this.#scroller.clientHeight });
  }

  toNewest() {
    this.#scroller.scrollTop = 0;
  }

  /** @param {number} [current] The root of the open thread; 0 while that is loading. */
  show(current) {
    const { list, board } = this;
    if (!list) return;
    if (board.ready) this.#listedBefore ??= board.unread.readTo(`#${list.channel}`, LIST);
    const forUser = [...board.unread.mentions(`#${list.channel}`).values()];
    const cards = [...this.#waiting(list), ...list.threads.map((thread) => this.#card(list.channel, thread, forUser))];
    this.#anchor.keep(() => arrange(this.#items, cards, newCard, (/** @type {HTMLElement} */ item, /** @type {import('./card.js').Card} */ card) => {
      updateCard(item, card, board.user);
      item.firstElementChild?.setAttribute('aria-current', `${card.thread.post.seq === current}`);
    }));
    // Only one thread is reached with the tabulator. The arrows lead to the others.
    const links = this.#links();
    const entry = links.find((link) => link === document.activeElement) ?? this.#items.querySelector('[aria-current=true]') ?? links[0];
    for (const link of links) link.tabIndex = link === entry ? 0 : -1;
    if (current !== this.#current && current !== 0) this.#moveTo(current);
    this.#older.hidden = !list.hasOlder;
    this.#empty.hidden = !list.isLoaded || list.hasOlder || cards.length > 0;
    this.#empty.children[1].textContent = say(
      list.onlyOpen ? 'noneOpen' : list.view === 'replies' ? 'noReplies' : 'none',
    );
    this.#empty.children[2].textContent = say(list.onlyOpen ? 'noneOpenHelp' : 'noneHelp');
    this.#see();
  }

  /** @param {number | undefined} current The list changes its width when a thread opens or closes, which must not move that thread out of view. */
  #moveTo(current) {
    const link = this.#items.querySelector(`[data-key='thread ${current ?? this.#current}'] a`);
    this.#current = current;
    link?.scrollIntoView({ block: 'nearest' });
    if (!current && document.activeElement === document.body) link?.focus(); // on a phone, the composer doesn't take the focus
  }

  /** @param {typeof VIEWS[number]} view */
  #filter(view) {
    if (view === 'replies') this.#dot.hidden = true;
    if (this.list && this.list.view !== view) this.#replaceList(this.list.channel, view);
    this.changed();
  }

  /**
   * @param {string} channel
   * @param {typeof VIEWS[number]} view
   */
  #replaceList(channel, view) {
    this.list?.close();
    this.list = channel ? new ThreadList(this.board, channel, view, this.changed) : null;
    this.#items.replaceChildren();
    this.#empty.hidden = this.#older.hidden = true;
    this.#filters.forEach((button, index) => button.setAttribute('aria-pressed', VIEWS[index] === view));
  }

  /** @param {Entry} entry */
  #beginsThread({ to, reply }) {
    return Boolean(this.list) && to === `#${this.list?.channel}` && !reply;
  }

  /**
   * @param {ThreadList} list
   * @returns {import('./card.js').Card[]}
   */
  #waiting(list) {
    const listed = new Set(list.threads.map(({ post }) => post.id));
    this.#sent = this.#sent.filter(({ id }) => !listed.has(id));
    const entries = [...this.#sent, ...this.outbox.entries()].filter((entry) => this.#beginsThread(entry) && !listed.has(entry.id));
    return entries.reverse().map((entry) => {
      const { id, text, time } = entry;
      /** @type {Post} */
      const post = { type: 'channel', id, seq: -1, clock: 0, user: this.board.user, message: text, recebido: time / 1000, timestamp: time / 1000 };
      const thread = { post, replies: 0, last: 0, participants: [], answered: false };
      return { key: `waiting ${id}`, thread, news: '', calls: 0, cancel: () => this.sender.cancel(entry) };
    });
  }

  /**
   * @param {string} channel
   * @param {import('../../state/thread-list.js').Thread} thread
   * @param {(number | undefined)[]} forUser The root of each unread post for the user.
   * @returns {import('./card.js').Card}
   */
  #card(channel, thread, forUser) {
    const { board } = this;
    const { seq, user } = thread.post;
    const readTo = board.ready ? board.unread.readTo(`#${channel}`, seq) : Infinity;
    const isNew = user !== board.user && !board.isBlocked(thread.post)
      && seq > Math.max(readTo, this.#listedBefore ?? 0);
    const href = postAddress({ name: `#${channel}`, post: seq, chain: true }, (name) => board.exists(name));
    const calls = forUser.filter((root) => root === seq).length;
    return { key: `thread ${seq}`, thread, href, calls, news: isNew ? 'newThread' : thread.last > readTo ? 'newReplies' : '' };
  }

  /**
   * Marks the list as read up to the channel's last post, replies included. For those whom new threads
   * notify, it stops before a thread that was not in view, or a reply that was neither read nor listed.
   */
  #see() {
    const { list, board: { unread, channels } } = this;
    if (!list?.isLoaded || this.#listedBefore === undefined) return;
    if (isCovered() || getComputedStyle(this.#section).visibility === 'hidden') return;
    const name = `#${list.channel}`;
    const isProminent = unread.isProminent(name);
    const others = unread.posts.get(name)?.others ?? [];
    if (list.view === 'replies') for (const [first, last] of this.#newReplies) this.#seen.set(first, last);
    else {
      const posts = list.threads.map(({ post }) => post);
      const roots = posts.filter((post) => unread.has(post)).map(({ seq }) => seq);
      const loaded = without(others, 0, list.hasOlder ? posts.at(-1)?.seq : 0);
      this.#newReplies = roots.reduce((rest, seq) => without(rest, seq), loaded);
      if (this.#newReplies.length || isProminent) this.#dot.hidden = !this.#newReplies.length;
      for (const seq of roots) if (isProminent && this.#isReached(seq)) this.#seen.set(seq, seq);
      if (this.#scroller.scrollTop <= TOP) this.#listedTo = channels.get(list.channel) ?? 0;
    }
    if (session.get(HELD_LIST) === list.channel) return;
    const [unseen] = isProminent ? [...this.#seen].reduce((rest, seen) => without(rest, ...seen), others) : [];
    unread.see(name, Math.min(this.#listedTo, (unseen?.[0] ?? Infinity) - 1), LIST);
  }

  /** @param {number} root Whether the list is scrolled as far as this thread. */
  #isReached(root) {
    const card = this.#items.querySelector(`[data-key='thread ${root}']`);
    return card?.getBoundingClientRect().top < this.#scroller.getBoundingClientRect().bottom;
  }

  /** @returns {HTMLAnchorElement[]} */
  #links() {
    return [...this.#items.querySelectorAll('a')];
  }

  /** @param {KeyboardEvent} event */
  #step(event) {
    const links = this.#links();
    const next = !event.altKey && itemForKey(event.key, links, links.findIndex((link) => link === event.target));
    if (!next) return;
    next.focus();
    event.preventDefault();
  }

  async #showOlder() {
    const shown = this.#links().length;
    await this.list?.loadOlder();
    this.show(this.#current);
    this.#links()[shown]?.focus();
  }
}
