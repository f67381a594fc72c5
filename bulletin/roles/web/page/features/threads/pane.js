// @ts-check
// The list of a threaded channel on the screen. The open thread is an ordinary conversation, beside it or over it.

import { address } from '../../basics/address.js';
import { arrange, element, find, icon, patch } from '../../basics/dom.js';
import { session } from '../../basics/storage.js';
import { ANONYMOUS_USER } from '../../model/names/anonymous.js';
import { isAmongColleagues } from '../../model/names/teachers.js';
import { LIST } from '../../model/places.js';
import { isUnconfirmed } from '../../model/questions.js';
import { keyOf } from '../../state/home/live-rows.js';
import { PendingStates } from '../../state/pending-states.js';
import { NO_REPLIES, ThreadList } from '../../state/thread-list.js';
import { savePositions } from '../../state/unread/requests.js';
import { ScrollAnchor } from '../../widgets/anchor.js';
import { itemForKey } from '../../widgets/arrows.js';
import { CHECKS, THREADS_SIGN } from '../../widgets/drawings.js';
import { isCovered } from '../conversation/reading.js';
import { newCard, threadAddress, updateCard } from './card.js';
import { Queue } from './queue.js';
import { say } from './sentences.js';

const TOP = 80; // pixels that may be scrolled out of view while the newest thread still counts as seen
const SEARCHED = 300; // threads that are loaded at a time for a filter that the page applies
/** For each filter, its label and the two sentences of an empty list. */
const FILTERS = /** @type {const} */ ({
  unanswered: ['waiting', 'noneUnanswered', 'noneUnansweredHelp'],
  open: ['onlyOpen', 'noneOpen', 'noneOpenHelp'],
  all: ['all', 'none', 'noneHelp'],
  mine: ['mine', 'noneMine', 'noneHelp'],
  unconfirmed: ['unconfirmed', 'noneUnconfirmed', 'noneUnconfirmedHelp'],
});
const VIEWS = /** @type {(keyof typeof FILTERS)[]} */ (Object.keys(FILTERS));
const PLUS = 'M10 4v12M4 10h12';

/** @typedef {import('../../state/writing/outbox.js').PostEntry} Entry */

/** Stores the channel whose read position was lowered. Its list isn't read until the next visit. */
const HELD_LIST = 'unread-list';

export class ThreadPane {
  /** @type {ThreadList | null} All threads. */
  list = null;
  /** @type {ThreadList | null} Those of a filter that the board applies, unless the queue has them. */
  #filtered = null;
  /** @type {ThreadList | null} The open thread, if no other list has it. */
  #single = null;
  /** @type {Entry[]} New threads that the board has confirmed, while their events have not come yet. */
  #sent = [];
  /** @type {number | undefined} The list's read position when it was opened. Later threads are marked as new during this visit. */
  #listedBefore;
  /** @type {typeof VIEWS[number]} */
  #view = 'all';
  /** @type {number | undefined} The root of the open thread. */
  #current;
  #filters = VIEWS.map((view) =>
    element('button',
      { type: 'button', id: `threads-${view}`, className: 'plain', onclick: () => this.#filter(view) },
      say(FILTERS[view][0])),
  );
  #start = element('a', { id: 'threads-new' }, icon(PLUS), element('span', { className: 'caption' }));
  #allRead = element('button', {
    type: 'button', id: 'threads-read', className: 'plain icon', hidden: true,
    title: say('markRead'), 'aria-label': say('markRead'), onclick: () => this.#markAllRead(),
  }, icon(CHECKS));
  /** A thread that is marked as unread may be far down the list. */
  #marked = element('a', { id: 'threads-marked', hidden: true });
  #items = element('ol', { className: 'cards' });
  #empty = element('div', { className: 'empty', hidden: true }, icon(THREADS_SIGN), element('h2'), element('p', { className: 'muted' }));
  #older = element('button', { type: 'button', id: 'threads-older', className: 'plain', hidden: true, onclick: () => this.#showOlder() }, say('older'));
  #scroller = element('div', { className: 'scroller' }, this.#empty, this.#items, this.#older);
  /** New threads appear at the top. They must not move what the reader looks at further down. */
  #anchor = new ScrollAnchor(this.#scroller, () => (this.#scroller.scrollTop > 0 ? [...this.#items.children] : []));
  #section = element('section', { id: 'threads', 'aria-label': say('threads'), hidden: true },
    element('header', {}, element('div', { role: 'group', 'aria-label': say('filter') }, ...this.#filters),
      this.#allRead, this.#start), this.#marked, this.#scroller);

  /**
   * @param {import('../../state/store.js').Store} board
   * @param {import('../composer/sender.js').Sender} sender
   * @param {import('../../state/home/spaces.js').Spaces} spaces
   * @param {() => void} changed Has the page drawn again.
   */
  constructor(board, sender, spaces, changed) {
    this.board = board;
    this.sender = sender;
    this.outbox = sender.outbox;
    this.changed = changed;
    this.spaces = spaces;
    this.queue = new Queue(board, spaces, changed);
    this.pendingStates = new PendingStates(board, changed);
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
    this.#start.title = this.#start.lastChild.textContent = say('start');
    this.#start.href = address(`#${channel}`);
    this.#single?.close();
    this.#single = null;
    if (channel === (this.list?.channel ?? '')) return;
    if (channel !== session.get(HELD_LIST)) session.remove(HELD_LIST);
    this.#sent = [];
    this.#listedBefore = this.#current = undefined;
    this.queue.show('');
    this.list?.close();
    this.list = channel ? new ThreadList(this.board, channel, 'all', this.changed) : null;
    this.#setView('all');
    this.#showQueue();
  }

  /** @param {Change} change */
  follow(change) {
    if (change.event === 'post') this.#sent = this.#sent.filter(({ id }) => id !== change.post.id);
    if (change.event === 'unread' && this.list && change.name === `#${this.list.channel}`) {
      session.set(HELD_LIST, this.list.channel);
      const listed = this.board.unread.readTo(change.name, LIST);
      this.#listedBefore = Math.min(this.#listedBefore ?? listed, listed);
    }
    for (const list of this.#lists) list?.follow(change);
  }

  get #lists() {
    return [this.list, this.#filtered, this.queue.list, this.#single];
  }

  get #shownList() {
    return this.#filtered ?? (this.#view === 'unanswered' ? this.queue.list : this.list);
  }

  /** @param {number | undefined} seq */
  #threadAt(seq) {
    return this.#lists.map((list) => list?.threadAt(seq)).find(Boolean);
  }

  /** @param {number | undefined} seq Returns a listed thread's first post. */
  rootAt(seq) {
    return this.#threadAt(seq)?.post;
  }

  /** @param {Post} [root] Returns its thread, with pending changes. A missing summary is loaded. */
  threadOf(root) {
    const { board, list } = this;
    if (!root || !list) return undefined;
    // Home follows every event, whereas the offline copy of a list has the states of its last visit.
    const thread = (!list.isLoaded && this.spaces.rows.byKey.get(keyOf(root))) || this.#threadAt(root.seq);
    if (!thread && list.isLoaded && root.seq < (list.threads.at(-1)?.post.seq ?? 0)) {
      this.#single ??= new ThreadList(board, list.channel, root.seq, this.changed);
    }
    return this.pendingStates.apply({ ...NO_REPLIES, ...thread, post: root }, this.outbox.changes());
  }

  /** @param {number} [current] */
  #showQueue(current) {
    const { board, queue } = this;
    const channel = this.list?.channel ?? '';
    const moderates = board.settings.administrador || board.settings.fios_moderados?.includes(channel);
    queue.show(moderates && !isAmongColleagues(channel) ? channel : '', current);
    // Outside spaces, incidents are often begun by bots or owners. Those never wait, so the open threads are offered.
    const offered = board.spaces.has(channel)
      ? ['unanswered', 'all', queue.list ? 'unconfirmed' : 'mine']
      : ['open', 'all', queue.list ? 'unanswered' : 'mine'];
    this.#filters.forEach((button, index) => (button.hidden = !offered.includes(VIEWS[index])));
    const label = say(queue.list ? 'queue' : 'waiting', { count: queue.count });
    if (this.#filters[0].textContent !== label) this.#filters[0].textContent = label;
    if (!offered.includes(this.#view) || !this.#shownList) this.#setView('all');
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
    const { board } = this;
    this.#showQueue(current);
    const list = this.#shownList;
    if (!list) return;
    if (board.ready) this.#listedBefore ??= board.unread.readTo(`#${list.channel}`, LIST);
    const forUser = [...board.unread.mentions(`#${list.channel}`).values()];
    const unsent = this.outbox.changes();
    const threads = this.#matching(list).map((thread) => this.pendingStates.apply(thread, unsent));
    const cards =
      [...this.#waiting(list), ...threads.map((thread) => this.#card(list.channel, thread, forUser))];
    this.#anchor.keep(() => arrange(this.#items, cards, newCard, (/** @type {HTMLElement} */ item, /** @type {import('./card.js').Card} */ card) => {
      updateCard(item, card, board);
      patch(item.firstElementChild, { 'aria-current': card.thread.post.seq === current });
    }));
    // Only one thread is reached with the tabulator. The arrows lead to the others.
    const links = this.#links();
    const entry = links.find((link) => link === document.activeElement) ?? this.#items.querySelector('[aria-current=true]') ?? links[0];
    for (const link of links) patch(link, { tabIndex: link === entry ? 0 : -1 });
    if (current !== this.#current && current !== 0) this.#moveTo(current);
    this.#older.hidden = !list.hasOlder || list.view === 'unanswered';
    this.#empty.hidden = !list.isLoaded || !this.#older.hidden || cards.length > 0;
    // Without a link in it, the keyboard could not scroll the list on a short screen.
    this.#scroller.tabIndex = this.#empty.hidden ? -1 : 0;
    const [, heading, help] = this.#empty.children;
    const sentences = list.hasOlder ? [say('unchecked'), say('uncheckedHelp')]
      : FILTERS[this.#view].slice(1).map((sentence) => say(sentence));
    [heading, help].forEach((each, index) => patch(each, { textContent: sentences[index] }));
    this.#showMarked(list.channel);
    const hasNews = cards.some(({ news }) => news) || board.unread.count(`#${list.channel}`) > 0;
    this.#allRead.hidden = !hasNews;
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
    if (this.#view !== view) this.#setView(view);
    this.changed();
  }

  /** @param {ThreadList} list */
  #matching({ threads }) {
    if (this.#view === 'unconfirmed') return threads.filter(isUnconfirmed);
    return this.#view === 'mine' ? threads.filter(({ post }) => this.board.isOwn(post)) : threads;
  }

  get #filtersInPage() {
    return this.#view === 'mine' || this.#view === 'unconfirmed';
  }

  /** @param {typeof VIEWS[number]} view */
  #setView(view) {
    const { board, list, queue } = this;
    this.#view = view;
    this.#filtered?.close();
    this.#filtered = list && (view === 'open' || (view === 'unanswered' && !queue.list))
      ? new ThreadList(board, list.channel, view, this.changed) : null;
    if (this.#filtersInPage && list && list.threads.length < SEARCHED) list.loadOlder(SEARCHED);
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
    const entries = [...this.#sent, ...this.outbox.posts()].filter((entry) => this.#beginsThread(entry) && !listed.has(entry.id));
    return entries.reverse().map((entry) => {
      const { id, text, time, isAnonymous } = entry;
      /** @type {Post} */
      const post = {
        type: 'channel', channel: list.channel, id, seq: -1, clock: 0, incerteza: null, message: text,
        user: isAnonymous ? ANONYMOUS_USER : this.board.user, recebido: time / 1000, timestamp: time / 1000,
      };
      const thread = { post, replies: 0, last: 0, answered: false };
      return { key: `waiting ${id}`, thread, cancel: () => this.sender.cancel(entry) };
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
    const { seq } = thread.post;
    const readTo = board.ready ? board.unread.readTo(`#${channel}`, seq) : Infinity;
    const isNew = board.unread.marked(`#${channel}`).includes(seq) || (!board.isOwn(thread.post)
      && !board.isBlocked(thread.post) && seq > Math.max(readTo, this.#listedBefore ?? 0));
    const href = threadAddress(board, thread.post);
    const calls = forUser.filter((root) => root === seq).length;
    return { key: `thread ${seq}`, thread, href, calls, news: isNew ? 'newThread' : thread.last > readTo ? 'newReplies' : '' };
  }

  /** @param {string} channel */
  #showMarked(channel) {
    const roots = this.board.unread.marked(`#${channel}`);
    this.#marked.hidden = !roots.length;
    if (!roots.length) return;
    this.#marked.textContent = say('marked', { count: roots.length });
    this.#marked.href = threadAddress(this.board, { channel, seq: roots[0] });
  }

  /** Seeing the top of the list clears the channel's count, except for what is meant for the user. */
  #see() {
    const { list, board: { unread, channels } } = this;
    if (!list?.isLoaded || this.#listedBefore === undefined) return;
    if (isCovered() || getComputedStyle(this.#section).visibility === 'hidden') return;
    const name = `#${list.channel}`;
    if (this.#scroller.scrollTop > TOP || session.get(HELD_LIST) === list.channel) return;
    unread.see(name, channels.get(list.channel) ?? 0, LIST);
  }

  #markAllRead() {
    const { board, list } = this;
    if (!list) return;
    board.unread.see(`#${list.channel}`, board.channels.get(list.channel) ?? 0);
    this.sender.unmarkThreads(`#${list.channel}`);
    savePositions(board);
    this.#filters[VIEWS.indexOf(this.#view)].focus(); // the button is about to go
    this.changed();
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
    await this.#shownList?.loadOlder(this.#filtersInPage ? SEARCHED : undefined);
    this.show(this.#current);
    this.#links()[shown]?.focus();
  }
}
