// @ts-check
// Home: one screen with everything that needs the user. Showing a post here marks nothing as read.

import { element, find, icon, patch } from '../../basics/dom.js';
import { navigate } from '../../basics/navigation.js';
import { rootOf } from '../../model/places.js';
import { keyOf } from '../../state/home/live-rows.js';
import { itemForKey } from '../../widgets/arrows.js';
import { newCount, showCount } from '../../widgets/count.js';
import { CHECK } from '../../widgets/drawings.js';
import { reason } from '../../widgets/question.js';
import { orOfferReload } from '../../widgets/lazy.js';
import { say as sayOfChannels } from '../channels/sentences.js';
import { LaterLinks } from '../later/links.js';
import { say as sayOfReports } from '../reports/notice.js';
import { isUnread } from '../sidebar/next-unread.js';
import { threadAddress } from '../threads/card.js';
import { conversationRow, draftRow, postRow, questionRow, reportsRow } from './rows.js';
import { Section } from './section.js';
import { say } from './sentences.js';

const HOUSE = 'M3.5 9 10 3.5 16.5 9v7.5H12V12H8v4.5H3.5z';
const FEW_ANNOUNCEMENTS = 3; // with more, a phone would not show the oldest waiting question
const FEW_CHANNELS = 20;
const TWO_COLUMNS = matchMedia('(min-width: 68rem)');

const part = (/** @type {string} */ id) => /** @type {HTMLElement} */ (find(id));

export class Home {
  #node = part('home');
  #badge = newCount('calls');
  #status = element('span', { role: 'status' });
  #refresh = element('button', { type: 'button', className: 'plain' }, say('refresh'));
  #notice = element('p', { id: 'home-notice', hidden: true }, this.#status, this.#refresh);
  #emptyHelp = element('p', { className: 'muted' });
  #empty = element('div', { className: 'empty', hidden: true },
    icon(CHECK), element('h2', {}, say('empty')), this.#emptyHelp);
  #unfold = element('button', { type: 'button', id: 'home-anonymous', className: 'plain' }, say('anonymous'));
  #columns = element('div', { className: 'columns' });
  #next = element('button', { type: 'button', id: 'home-next', hidden: true });
  /** Screens get projected, so each visit begins with the user's anonymous questions folded. */
  #showsAnonymous = false;
  /** @type {Set<string>} The questions that were resolved during this visit. They stay, for an undo. */
  #resolved = new Set();
  /** @type {HTMLElement | null} The row through which the user left. */
  #exit = null;
  #isOffline = false;
  #problem = '';
  /** @type {Promise<import('./admin/panel.js').AdminPanel | undefined> | undefined} */
  #adminPanel;

  /**
   * @param {import('../../state/home/home.js').HomeState} state
   * @param {import('../composer/sender.js').Sender} sender
   * @param {import('../../state/pending-states.js').PendingStates} pendingStates
   */
  constructor(state, sender, pendingStates) {
    this.pendingStates = pendingStates;
    this.state = state;
    this.board = state.store;
    this.sender = sender;
    const names = /** @type {const} */ (
      ['announcements', 'waiting', 'private', 'mine', 'mentions', 'drafts', 'channels']);
    this.sections = Object.fromEntries(names.map((name) => [name, new Section(name, say(name), this.#draw)]));
    const nodes = names.map((name) => this.sections[name].node);
    this.sections.mine.node.append(this.#unfold);
    this.reports = new Section('reports', sayOfReports('reports'), this.#draw);
    this.reports.node.onclick = (/** @type {Event} */ event) => {
      event.preventDefault(); // the row's address would add an entry to the history
      part('reports-open').click();
    };
    this.later = new LaterLinks(this.board);
    this.#node.append(this.#notice, this.later.node, this.#next, this.reports.node, this.#empty, this.#columns);
    this.#columns.append(
      ...[nodes.slice(0, 2), nodes.slice(2, 6), nodes.slice(6)].map((each) => element('div', {}, ...each)));
    part('home-open').append(element('span', { className: 'hash' }, icon(HOUSE)),
      element('span', { className: 'label' }, say('home')), this.#badge);
    this.#node.onkeydown = (event) => this.#step(event);
    this.#node.onclick = ({ target }) => void (this.#exit = /** @type {Element} */ (target).closest('a'));
    this.#refresh.onclick = () => {
      this.#node.focus(); // the button is about to go
      state.spaces.rows.isOutdated ||= state.spaces.countWaiting().isCut; // the board continues its scan
      state.refresh();
    };
    this.#unfold.onclick = () => {
      this.#showsAnonymous = true;
      this.#draw();
      this.sections.mine.focus(0);
    };
  }

  get isOpen() {
    return this.state.isOpen;
  }

  /** @param {boolean} isOpen */
  toggle(isOpen) {
    this.state.navigated(isOpen);
    this.#node.hidden = !isOpen;
    part('home-open').toggleAttribute('aria-current', isOpen);
    part(isOpen ? 'conversation' : 'composer').append(part('toast')); // Home hides the composer
    this.#toggleAdminPanel();
    if (!isOpen) return;
    part('home-open').setAttribute('aria-current', 'page');
    Object.assign(part('title'), { textContent: say('home'), title: '' });
    this.#showsAnonymous = false;
    this.#resolved.clear();
    if (!this.#exit) for (const section of Object.values(this.sections)) section.extra = 0;
    this.#draw();
    // On a slow connection, the user may be busy elsewhere by now.
    if (!document.activeElement?.closest('dialog, #filter, #side footer')) this.focus();
    this.#exit = null;
  }

  /** Returns whether a question was waiting. */
  openOldestQuestion() {
    const [oldest] = this.state.spaces.waiting;
    if (oldest) navigate(threadAddress(this.board, oldest.post));
    return Boolean(oldest);
  }

  focus() {
    (this.#exit?.isConnected ? this.#exit : this.#node).focus();
  }

  /**
   * @param {boolean} isOffline
   * @param {string} problem The reason why the board has refused something.
   */
  show(isOffline, problem) {
    [this.#isOffline, this.#problem] = [isOffline, problem];
    showCount(this.#badge, this.board.unread.badge().count, 'unread');
    this.#toggleAdminPanel();
    this.#draw();
  }

  /**
   * Shows the button "Next unread".
   * @template {{label: string}} Place
   * @param {Place | null | false} next
   * @param {(next: Place) => void} open
   */
  offer(next, open) {
    patch(this.#next, { hidden: !next, textContent: next ? next.label : '' });
    this.#next.onclick = next ? () => open(next) : null;
  }

  #toggleAdminPanel() {
    const isShown = this.isOpen && Boolean(this.board.settings.administrador);
    if (isShown && this.board.isLoaded && !this.#isOffline) this.#adminPanel ??= this.#loadAdminPanel();
    this.#adminPanel?.then((panel) => panel?.toggle(isShown));
  }

  async #loadAdminPanel() {
    const module = await orOfferReload(import('./admin/panel.js'));
    if (!module) return undefined;
    const panel = new module.AdminPanel(this.board, this.#draw);
    this.reports.node.after(panel.node);
    return panel;
  }

  #isAnnouncements = (/** @type {string} */ name) =>
    this.board.announcements.has(name.slice(1)) && !this.board.isArchived(name);

  #isPrivate = (/** @type {string} */ name) => name[0] === '@' || this.board.isGroup(name);

  #draw = () => {
    if (!this.isOpen) return;
    const { board, state: { spaces, mentions } } = this;
    const lists = [spaces.rows, mentions.rows];
    const failure = lists.find((rows) => rows.failure)?.failure;
    const isOutdated = lists.some((rows) => rows.isOutdated && !rows.isLoading && (rows.isLoaded || failure));
    const { isCut } = spaces.countWaiting();
    const status = this.#problem
      || (this.#isOffline ? say('offline') : failure ? reason(failure) : isOutdated ? say('outdated') : '')
      || (isCut ? say('unchecked') : '');
    if (this.#status.textContent !== status) this.#status.textContent = status;
    this.#notice.hidden = !status;
    this.#refresh.hidden = !(isOutdated || isCut) || this.#isOffline;
    // Until a list's reply has come, counts in its place would only flash.
    const mayNeverLoad = board.isOffline || (board.hasFallback && !board.isLoaded);
    const [hasSpaces, hasMentions] = lists.map((rows) =>
      board.ready && Boolean(rows.isLoaded || rows.failure || mayNeverLoad));
    this.#node.setAttribute('aria-busy', `${!hasSpaces || !hasMentions}`);
    this.reports.show(board.settings.denuncias ? [reportsRow(board.settings.denuncias)] : []);
    if (!hasSpaces) return;
    const hadFocus = this.#node.contains(document.activeElement);
    const waiting = this.#drawWaiting();
    this.#drawAnnouncements();
    this.#drawPrivate();
    const mine = this.#drawMine();
    if (hasMentions) this.#drawMentions([...waiting, ...mine]);
    this.sections.drafts.show(this.state.drafts.threads.map((thread) => draftRow(board, thread)));
    this.later.show();
    if (hasMentions) this.#drawChannels(); // else the mentions would push its rows from under a finger
    const isFilled = [...this.#columns.children].map((each) => each.querySelector('section:not([hidden])'));
    this.#columns.classList.toggle('three', isFilled.every(Boolean));
    this.#empty.hidden = !hasMentions || Boolean(status || this.#node.querySelector('section:not([hidden])'));
    const isGuestWithoutChannels = board.settings.visitante && !board.namedChannels().length;
    const help = isGuestWithoutChannels ? sayOfChannels('guestWithoutChannels') : say('emptyHelp');
    patch(this.#emptyHelp, { textContent: help });
    if (hadFocus && !this.#node.contains(document.activeElement)) this.#node.focus();
  };

  /** @param {(name: string) => number} countIn Returns a row for each conversation in which it counts any. */
  #conversations(countIn) {
    const { board } = this;
    const clock = (/** @type {string} */ name) => board.latest.get(name)?.clock ?? 0;
    return [...board.unread.posts.keys()].filter((name) => !board.isArchivedInSpace(name) && countIn(name) > 0)
      .sort((a, b) => clock(b) - clock(a)).map((name) => conversationRow(board, name, countIn(name)));
  }

  #drawAnnouncements() {
    const { board, sections, state: { spaces: { announcements } } } = this;
    const unlisted = this.#conversations((name) => (this.#isAnnouncements(name)
      ? board.unread.count(name) - announcements.filter(({ post }) => `#${post.channel}` === name).length
      : 0));
    const rows = announcements.map((entry) => postRow(board, entry));
    const spaces = announcements.filter(({ rank }) => !rank).length;
    rows.splice(spaces, 0, ...unlisted);
    const first = Math.max(FEW_ANNOUNCEMENTS, sections.waiting.node.hidden ? spaces + unlisted.length : 0);
    const total = [...board.unread.posts.keys()].filter(this.#isAnnouncements)
      .reduce((sum, name) => sum + board.unread.count(name), 0);
    sections.announcements.show(rows, { first, total });
  }

  /** Returns the visible questions. */
  #drawWaiting() {
    const { board, sender, state: { spaces, mentions } } = this;
    const pending = sender.outbox.changes();
    const kept = spaces.rows.all.filter(({ post }) => this.#resolved.has(keyOf(post)));
    const threads = [...new Set([...spaces.waiting, ...kept])].sort((a, b) => a.since - b.since);
    const rows = threads.map((thread) => {
      const isResolved = Boolean(this.pendingStates.apply(thread, pending).post.resolved);
      const toggleResolved = () => {
        this.#resolved.add(keyOf(thread.post));
        sender.setOutcome(thread.post, isResolved ? 'waiting' : 'solved');
      };
      const row = questionRow(board, thread, mentions.unreadInThread(thread.post));
      return { ...row, isResolved, toggleResolved };
    });
    const { count, isCut } = spaces.countWaiting();
    const first = TWO_COLUMNS.matches ? 10 : 5;
    const shown = this.sections.waiting.show(rows, { first, total: isCut ? `${count}+` : count });
    return threads.slice(0, shown.length).map(({ post }) => post);
  }

  #drawChannels() {
    const { board, board: { unread } } = this;
    const names = [...unread.posts.keys()].filter((name) => isUnread(board, name));
    const rows = names
      .filter((name) => !this.#isAnnouncements(name) && unread.count(name) > unread.forUser(name))
      .sort((a, b) => board.shown(a).localeCompare(board.shown(b)))
      .map((name) => conversationRow(board, name, unread.count(name), false));
    this.sections.channels.show(rows, { first: FEW_CHANNELS });
  }

  #drawPrivate() {
    const rows = this.#conversations((name) => (this.#isPrivate(name) ? this.board.unread.forUser(name) : 0));
    this.sections.private.show(rows);
  }

  /** @param {{post: Post}} row The answers to an anonymous question would give it away too. */
  #isFolded = ({ post }) => !this.#showsAnonymous && this.board.hasAskedAnonymously(post);

  /** Returns the listed questions. All those with unread replies are visible. */
  #drawMine() {
    const { board, sections, state: { spaces: { mine, hasMoreOwn }, mentions } } = this;
    const anonymous = mine.filter(({ post }) => post.anonymous);
    const unfolded = this.#showsAnonymous ? anonymous : [];
    const pending = this.sender.outbox.changes();
    const named = mine.filter(({ post }) => !post.anonymous);
    const withNews = named.filter(({ post }) => mentions.unreadInThread(post));
    const threads = [...new Set([...unfolded, ...withNews, ...named])];
    const rows = threads
      .map((thread) => ({ ...thread, ...this.pendingStates.apply(thread, pending) }))
      .map((thread) => questionRow(board, thread, mentions.unreadInThread(thread.post)));
    const first = unfolded.length + Math.max(3, withNews.length);
    sections.mine.show(rows, { first, total: hasMoreOwn ? `${rows.length}+` : '' });
    this.#unfold.hidden = ![...anonymous, ...mentions.threads].some(this.#isFolded);
    sections.mine.node.hidden &&= this.#unfold.hidden;
    return threads.map(({ post }) => post);
  }

  /** @param {{post: Post, count: number}} mention Whether it is a matter for another section. */
  #belongsElsewhere({ post, count }) {
    if (count) return false;
    // An announcement with @all must not return as a mention once it is read.
    return this.board.announcements.has(post.channel ?? '') && !post.mencoes?.includes(this.board.user);
  }

  /** @param {Post[]} questions These have a row already, which counts their unread replies. */
  #drawMentions(questions) {
    const { board, state: { spaces, mentions } } = this;
    const listed = new Set([...questions, ...spaces.announcements.map(({ post }) => post)]
      .map((post) => keyOf(post, rootOf(post))));
    const threads = mentions.threads
      .filter((row) => !listed.has(row.key) && !this.#isFolded(row) && !this.#belongsElsewhere(row));
    const counted =
      [...threads, ...questions.map((post) => ({ post, count: mentions.unreadInThread(post) }))];
    const unlisted = this.#conversations((name) => (this.#isPrivate(name) || this.#isAnnouncements(name)
      ? 0
      : counted.reduce((rest, { post, count }) => rest - (`#${post.channel}` === name ? count : 0),
        board.unread.forUser(name))));
    const rows = threads.map((thread) => postRow(board, thread));
    const unread = threads.filter(({ count }) => count).length;
    rows.splice(unread, 0, ...unlisted);
    const loadOlder = mentions.hasOlder ? () => mentions.loadOlder() : undefined;
    const first = Math.min(Math.max(3, unread + unlisted.length), 20);
    this.sections.mentions.show(rows, { first, loadOlder });
  }

  /** @param {KeyboardEvent} event */
  #step(event) {
    /** @type {NodeListOf<HTMLElement>} */
    const stops = this.#node.querySelectorAll('li > a, section > button:not([hidden])');
    const index = [...stops]
      .findIndex((stop) => (stop.closest('li') ?? stop).contains(document.activeElement));
    const next = !event.altKey && itemForKey(event.key, [...stops], index);
    if (!next) return;
    next.focus();
    event.preventDefault();
  }
}
