// @ts-check
// The list of a threaded channel on the screen. The open thread is an ordinary conversation, beside it or over it.

import { address } from '../../basics/address.js';
import { arrange, element, find, icon } from '../../basics/dom.js';
import { session } from '../../basics/storage.js';
import { ANONYMOUS_USER } from '../../model/names/anonymous.js';
import { LIST } from '../../model/places.js';
import { without } from '../../model/ranges.js';
import { ThreadList } from '../../state/thread-list.js';
import { savePositions } from '../../state/unread/requests.js';
import { ScrollAnchor } from '../../widgets/anchor.js';
import { itemForKey } from '../../widgets/arrows.js';
import { CHECKS, THREADS_SIGN } from '../../widgets/drawings.js';
import { isCovered } from '../conversation/reading.js';
import { newCard, threadAddress, updateCard } from './card.js';
import { Queue } from './queue.js';
import { say } from './sentences.js';

const TOP = 80; // pixels that may be scrolled out of view while the newest thread still counts as seen
const VIEWS = /** @type {const} */ (['all', 'unanswered', 'open', 'replies']);
const LABELS = /** @type {const} */ ({ all: 'all', unanswered: 'unanswered', open: 'onlyOpen', replies: 'byReply' });
const EMPTY = /** @type {const} */ ({
  all: ['none', 'noneHelp'],
  unanswered: ['noneUnanswered', 'noneUnansweredHelp'],
  open: ['noneOpen', 'noneOpenHelp'],
  replies: ['noReplies', 'noneHelp'],
});
const PLUS = 'M10 4v12M4 10h12';

/** @typedef {import('../../state/writing/outbox.js').PostEntry} Entry */

/** Stores the channel whose read position was lowered. Its list isn't read until the next visit. */
const HELD_LIST = 'unread-list';

export class ThreadPane {
  /** @type {ThreadList | null} */
  list = null;
  /** @type {Entry[]} New threads that the board has confirmed, while their events have not come yet. */
  #sent = [];
  /** @type {number | undefined} The list's read position when it was opened. Later threads are marked as new during this visit. */
  #listedBefore;
  /** @type {typeof VIEWS[number]} */
  #view = 'all';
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
   * @param {() => void} changed Has the page drawn again.
   */
  constructor(board, sender, changed) {
    this.board = board;
    this.sender = sender;
    this.outbox = sender.outbox;
    this.changed = changed;
    this.queue = new Queue(board, changed);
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
    this.queue.show('');
    this.#replaceList(channel, 'all');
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
    for (const list of [this.list, this.queue.list]) list?.follow(change);
  }

  /** @param {number | undefined} seq Returns a listed thread's first post. */
  rootAt(seq) {
    const threads = [this.list, this.queue.list].flatMap((list) => list?.threads ?? []);
    return threads.find(({ post }) => post.seq === seq)?.post;
  }

  /** @param {number} [current] */
  #showQueue(current) {
    const { board, queue } = this;
    const channel = this.list?.channel ?? '';
    const moderates = board.settings.administrador || board.settings.fios_moderados?.includes(channel);
    queue.show(moderates && board.hasLevel21 ? channel : '', current);
    const [filter, label] = [this.#filters[VIEWS.indexOf('unanswered')], say('queue', { count: queue.count })];
    filter.hidden = !queue.list;
    if (queue.list) queue.list.findElsewhere = (root) => this.rootAt(root);
    if (filter.textContent !== label) filter.textContent = label;
    if (this.#view === 'unanswered' && !queue.list) this.#filter('all');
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
    const { board, queue } = this;
    this.#showQueue(current);
    const list = this.#view === 'unanswered' ? queue.list : this.list;
    if (!list) return;
    if (current && current !== this.#current && board.unread.marked(`#${list.channel}`).includes(current)) {
      this.sender.setThreadUnread(`#${list.channel}`, current, false);
    }
    if (board.ready) this.#listedBefore ??= board.unread.readTo(`#${list.channel}`, LIST);
    const forUser = [...board.unread.mentions(`#${list.channel}`).values()];
    const cards = [...this.#waiting(list), ...list.threads.map((thread) => this.#card(list.channel, thread, forUser))];
    this.#anchor.keep(() => arrange(this.#items, cards, newCard, (/** @type {HTMLElement} */ item, /** @type {import('./card.js').Card} */ card) => {
      updateCard(item, card, board);
      item.firstElementChild?.setAttribute('aria-current', `${card.thread.post.seq === current}`);
    }));
    // Only one thread is reached with the tabulator. The arrows lead to the others.
    const links = this.#links();
    const entry = links.find((link) => link === document.activeElement) ?? this.#items.querySelector('[aria-current=true]') ?? links[0];
    for (const link of links) link.tabIndex = link === entry ? 0 : -1;
    if (current !== this.#current && current !== 0) this.#moveTo(current);
    this.#older.hidden = !list.hasOlder || list === queue.list;
    this.#empty.hidden = !list.isLoaded || !this.#older.hidden || cards.length > 0;
    const [, heading, help] = this.#empty.children;
    [heading.textContent, help.textContent] = EMPTY[this.#view].map((sentence) => say(sentence));
    if (list.hasOlder) help.textContent = say('olderUnchecked');
    this.#showMarked(list.channel);
    const hasNews = cards.some(({ news }) => news) || board.unread.count(`#${list.channel}`) > 0;
    this.#allRead.hidden = !hasNews && this.#dot.hidden;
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
    if (this.list && this.#view !== view) this.#replaceList(this.list.channel, view);
    this.changed();
  }

  /**
   * @param {string} channel
   * @param {typeof VIEWS[number]} view
   */
  #replaceList(channel, view) {
    this.#view = view;
    if (view !== 'unanswered') { // the queue is always loaded, for its count
      this.list?.close();
      this.list = channel ? new ThreadList(this.board, channel, view, this.changed) : null;
    }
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
        type: 'channel', channel: list.channel, id, seq: -1, clock: 0, message: text,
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
    if (list.view !== 'replies') {
      const roots = list.threads.map(({ post }) => post.seq);
      const loaded = without(unread.posts.get(name)?.others ?? [], 0, list.hasOlder ? roots.at(-1) : 0);
      if (roots.reduce((rest, seq) => without(rest, seq), loaded).length) this.#dot.hidden = false;
    }
    if (this.#scroller.scrollTop > TOP || session.get(HELD_LIST) === list.channel) return;
    unread.see(name, channels.get(list.channel) ?? 0, LIST);
  }

  #markAllRead() {
    const { board, list } = this;
    if (!list) return;
    board.unread.see(`#${list.channel}`, board.channels.get(list.channel) ?? 0);
    this.sender.unmarkThreads(`#${list.channel}`);
    this.#dot.hidden = true;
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
    await this.list?.loadOlder();
    this.show(this.#current);
    this.#links()[shown]?.focus();
  }
}
