// @ts-check
// The loaded part of a channel's list of threads. Events keep it current; only those that lack something make it ask the board again.

import { ignoreRefusal, insist, read } from '../api/ask.js';
import { retryDelay } from '../api/backoff.js';
import { PAGE_POSTS_MAX } from '../basics/limits.js';
import { spreadWindow } from '../basics/spread.js';
import { LIST, placeKey } from '../model/places.js';
import { countReply, firstSummary } from '../model/questions.js';

const PAGE = 50;
const GROWTH_MAX = 200; // new threads that are added before old ones are dropped, since the page may be open for weeks
const RELOAD_SECONDS = 3; // the mean delay of a reload, which every page that shows the list makes
const RELOAD_REQUESTS = 2;

/**
 * @typedef {import('../model/questions.js').Summary} Summary
 * @typedef {import('../model/questions.js').Thread} Thread
 * @typedef {'all' | 'open' | 'unanswered' | number} View `open` has no resolved threads. `unanswered` is
 *   ordered by the longest wait, and the board sends it as a single page. A number is the root of one thread.
 */

/** @type {Summary} */
export const NO_REPLIES = { replies: 0, last: 0, answered: false };

export class ThreadList {
  /** @type {Thread[]} Newest first. */
  #threads = [];
  /** @type {Promise<unknown>} */
  #queue = Promise.resolve();
  #wanted;
  /** The channel's last imported post, as far as the list has it. */
  #imported = 0;
  #isExpired = false;
  #lastExpiry = { time: -Infinity, seconds: 0 };
  #isOlderThanLoad = false;
  #isClosed = false;
  isLoaded = false;
  hasOlder = false;

  /**
   * @param {import('./store.js').Store} board
   * @param {string} channel
   * @param {View} view
   * @param {() => void} changed
   * @param {number} wanted How many threads to load at first.
   */
  constructor(board, channel, view, changed, wanted = PAGE) {
    this.#wanted = typeof view === 'number' ? 1 : wanted;
    this.board = board;
    this.channel = channel;
    this.view = view;
    this.onlyOpen = view === 'open' || view === 'unanswered';
    this.changed = changed;
    this.#inTurn(() => this.#load());
  }

  /** The threads to show, in the view's order. */
  get threads() {
    const listed = this.#known.filter(({ post, replies }) =>
      this.onlyOpen ? !post.resolved && !post.deleted : !post.deleted || replies,
    );
    if (this.view !== 'unanswered') return listed;
    const since = (/** @type {Thread} */ thread) => thread.waiting_since ?? 0;
    return listed.filter(since).sort((a, b) => since(a) - since(b));
  }

  /** @param {number | undefined} root Returns its thread, even if that has left the view. */
  threadAt(root) {
    return this.#known.find(({ post }) => post.seq === root);
  }

  /** @returns {Thread[]} The loaded threads, or else those of the offline copy. */
  get #known() {
    if (this.isLoaded || !this.board.isOffline) return this.#threads;
    const posts = this.board.recent.threads(`#${this.channel}`);
    return posts.map((post) => ({ ...NO_REPLIES, ...post.summary, post }));
  }

  #keepCopy() {
    if (this.view !== 'all' || !this.isLoaded || this.#isClosed || this.#isOlderThanLoad) return;
    const items = this.#threads.slice(0, PAGE).map(({ post, ...summary }) => ({ ...post, summary }));
    this.board.recent.keep(placeKey(`#${this.channel}`, LIST), { items, atStart: false, atEnd: false });
  }

  close() {
    this.#isClosed = true;
  }

  loadOlder(count = PAGE) {
    return this.#inTurn(async () => {
      const page = this.hasOlder && (await this.#read(count, this.#threads.at(-1)?.post.seq));
      if (!page) return;
      this.#threads.push(...page.threads);
      this.#wanted = Math.max(PAGE, this.#threads.length);
      this.hasOlder = page.more;
    });
  }

  /** @param {Change} change */
  follow(change) {
    const { channel } = this;
    if (this.#isWithoutThreads(change)) this.#inTurn(() => this.#expire());
    if (change.event === 'post' && change.post.channel === channel)
      this.#inTurn(() => (change.post.responde ? this.#count(change) : this.#add(change.post)));
    else if (change.event === 'edit' && change.post.channel === channel)
      this.#inTurn(() => this.#revise(change.post, change.summary));
    else if (change.event === 'channel' && change.channel === channel && change.settings)
      this.#inTurn(() => this.#updateChannel(change));
    else if (change.event === 'loading' || (change.event === 'stale' && change.channel === channel))
      this.#isOlderThanLoad = true;
    else if (
      change.event === 'reloaded'
        ? change.streams.includes(channel)
        : change.event === 'loaded' && this.#isOlderThanLoad
    )
      this.#inTurn(() => this.#load());
  }

  /**
   * Only a threaded channel's events mark the staff's posts and have summaries. A batch has its posts before
   * its channels, so the posts just before the switch may lack them too.
   * @param {Change} change
   */
  #isWithoutThreads(change) {
    const isAboutChannel = change.event === 'post' || change.event === 'edit'
      ? change.post.channel === this.channel
      : change.event === 'channel' && change.channel === this.channel && Boolean(change.settings);
    return isAboutChannel && !this.board.threaded.has(this.channel);
  }

  /**
   * A reply may be older than an event that arrives before it, so the event must wait.
   * @param {() => unknown} job
   * @returns {Promise<void>}
   */
  #inTurn(job) {
    const done = this.#queue.then(job).then(() => this.#keepCopy()).then(this.changed, ignoreRefusal);
    this.#queue = Promise.allSettled([done]); // a failure is its caller's
    return done;
  }

  /** @type {<Reply>(request: () => Promise<Reply>) => Promise<Reply | null>} Null once the list is closed. */
  #insist = (request) => insist(request, () => !this.#isClosed);

  /**
   * @param {number} count
   * @param {number} [below]
   */
  async #read(count, below) {
    /** @type {Thread[]} */
    const threads = [];
    let more = true;
    while (more && threads.length < count) {
      const before = threads.at(-1)?.post.seq ?? below;
      const page = await this.#insist(() => read(this.view === 'unanswered' ? 'unanswered' : 'threads', {
        channel: this.channel,
        limit: Math.min(count - threads.length, PAGE_POSTS_MAX),
        open: this.onlyOpen,
        ...(before && { before }),
      }));
      if (!page) return null;
      threads.push(...page.messages.map((post, index) => ({ ...page.threads[index], post })));
      if (this.view === 'unanswered') return { threads, more: page.more };
      more = page.more && page.messages.length > 0;
    }
    return { threads, more };
  }

  async #load() {
    this.#isExpired = false;
    if (this.board.isLoaded) this.#isOlderThanLoad = false;
    this.#imported ||= new Map(Object.entries(this.board.settings.importados ?? {})).get(this.channel) ?? 0;
    const wanted = Math.max(this.#wanted, this.#threads.length);
    const page = await this.#read(wanted, typeof this.view === 'number' ? this.view + 1 : undefined);
    if (!page) return;
    this.#threads = page.threads;
    this.hasOlder = page.more;
    this.isLoaded = true;
  }

  #expire() {
    if (this.#isExpired) return;
    const last = this.#lastExpiry;
    const isRepeated = (Date.now() - last.time) / 1000 < 3 * last.seconds;
    // Any member can cause reloads, so repeated ones slow down to what the board can serve for all pages.
    const secondsMax = spreadWindow(RELOAD_REQUESTS * this.board.online) / 1000;
    const seconds = isRepeated ? Math.min(2 * last.seconds, secondsMax) : RELOAD_SECONDS;
    this.#lastExpiry = { time: Date.now(), seconds };
    this.#isExpired = true;
    setTimeout(() => this.#inTurn(() => this.#isExpired && this.#load()), retryDelay(seconds, 0));
  }

  /** @param {number | undefined} root */
  #find(root) {
    return this.#threads.find(({ post }) => post.seq === root);
  }

  /** @param {number} root Its thread would be among the loaded ones, if it were listed. */
  #isInRange(root) {
    if (typeof this.view === 'number') return root === this.view;
    return !this.hasOlder || this.view === 'unanswered' || root > (this.#threads.at(-1)?.post.seq ?? 0);
  }

  /**
   * @param {Post} post It may be in the loaded list already.
   * @param {Summary} summary
   */
  #add(post, summary = firstSummary(post)) {
    if (this.#find(post.seq) || !this.#isInRange(post.seq)) return;
    const threads = [{ ...summary, post }, ...this.#threads].sort((a, b) => b.post.seq - a.post.seq);
    this.#threads = this.view === 'unanswered' ? threads : threads.slice(0, this.#wanted + GROWTH_MAX);
    this.hasOlder ||= this.#threads.length < threads.length;
  }

  /**
   * @param {{post: Post, question?: Post, summary?: Summary, outdated?: boolean}} event An asker's follow-up
   *   comes with its question and summary. A busy board says `outdated` instead.
   */
  #count({ post: reply, question, summary, outdated }) {
    const { seq, thread: root, deleted, bot } = reply;
    const thread = this.#find(root);
    if (!thread && this.view === 'unanswered') {
      if (question && summary) return this.#add(question, summary);
      if (outdated) return this.#expire();
    }
    // A thread whose first post is deleted is listed again once it has a reply.
    if (!root || (!thread && !this.onlyOpen && this.#isInRange(root))) return this.#expire();
    if (!thread || deleted || seq <= thread.last) return;
    const { board, channel } = this;
    // The user may have left the thread before their own reply came back.
    if (board.isOwn(reply) && !bot && thread.last <= board.unread.readTo(`#${channel}`, root)) {
      board.unread.see(`#${channel}`, seq, root);
    }
    if (summary) Object.assign(thread, summary);
    else countReply(thread, reply);
  }

  /**
   * @param {Post} post It was edited, deleted, resolved, reopened or kept waiting.
   * @param {Summary} [summary] Of its thread. A busy board leaves it out.
   */
  #revise(post, summary) {
    const thread = this.#find(post.responde ? post.thread : post.seq);
    if (post.responde) {
      if (thread && summary) Object.assign(thread, summary);
      // Only the board knows who else has replied.
      else if (post.deleted && (thread || !post.thread || this.view === 'unanswered')) this.#expire();
      return;
    }
    if (thread) Object.assign(thread, summary, { post });
    else if (summary) this.#add(post, summary);
    // Only the board knows whether it waits now.
    if (!summary && !post.deleted && !post.resolved && (thread || this.#isInRange(post.seq))) this.#expire();
  }

  /** @param {ChannelEvent} event */
  #updateChannel({ apagado_ate: gone = 0, importado_ate: imported = 0 }) {
    if (gone >= (this.#threads.at(-1)?.post.seq ?? Infinity)) this.hasOlder = false;
    this.#threads = this.#threads.filter(({ post }) => post.seq > gone);
    if (imported > this.#imported) this.#expire();
    this.#imported = imported;
  }
}
