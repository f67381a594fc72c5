// @ts-check
// The unread announcements, and the waiting questions and own questions of all the user's spaces.

import { write } from '../../api/ask.js';
import { leavesQueue } from '../../model/pending.js';
import { writtenAt } from '../../model/posts.js';
import { countReply, firstSummary } from '../../model/questions.js';
import { unsavedPositions } from '../unread/requests.js';
import { LiveRows, keyOf } from './live-rows.js';

const ROWS_MAX = 1000; // the page may be open for weeks
const READ_KEPT_MAX = 30; // announcements in the offline copy, which the user may want to read again
const NOTHING = {
  waiting: [], mine: [], announcements: [], channels: [], more_mine: false, more_announcements: false,
};

/**
 * @typedef {import('../../model/questions.js').Summary} Summary
 * @typedef {Summary & {post: Post, since: number}} Row `since` is when its wait began, in seconds.
 *
 * @typedef {Replies.QuestionChannel & {unlisted: number}} QuestionChannel `unlisted` counts the waiting
 *   questions that did not fit into the reply.
 */

export class Spaces {
  /** @type {Map<string | undefined, QuestionChannel>} */
  channels = new Map();
  /** Whether the user has more questions than the board has listed. */
  hasMoreOwn = false;

  /**
   * @param {import('../store.js').Store} store
   * @param {() => import('../writing/outbox.js').Entry[]} unsent Returns the outbox's entries.
   */
  constructor(store, unsent) {
    this.unsent = unsent;
    this.store = store;
    /** @type {LiveRows<Row, Replies.Home>} */
    this.rows = new LiveRows(store, {
      read: async () => (store.proven && this.sources.length
        ? write('home', { user: store.user, positions: unsavedPositions(store) })
        : NOTHING),
      fill: (reply) => this.#fill(reply),
      apply: (change) => this.#apply(change),
    });
  }

  /** The channels whose posts can be listed. */
  get sources() {
    const { spaces, archived, threaded, announcements, isMuted, isOutside } = this.store;
    return [
      ...[...threaded].filter((name) => spaces.has(name)),
      ...[...announcements].filter((name) => !isMuted(name) && !isOutside(name)),
    ].filter((name) => !archived.has(name));
  }

  get #active() {
    return this.rows.all.filter(({ post }) => !this.store.isArchived(`#${post.channel}`));
  }

  /** Whether Home has a channel's queue. */
  hasQueue = (channel = '') => Boolean(this.channels.get(channel)?.staff)
    && Boolean(this.store.settings.fios_moderados?.includes(channel)) && !this.store.archived.has(channel);

  /** The questions that wait for this user, the longest wait first. Offline, unsent answers count too. */
  get waiting() {
    return this.#waitingIn();
  }

  /** @param {string} [channel] By default, all channels. */
  #waitingIn(channel) {
    const unsent = this.store.isOffline ? this.unsent() : [];
    return this.#queuedIn(channel).filter(({ post }) => !leavesQueue(post, unsent));
  }

  /** @param {string} [channel] */
  #queuedIn(channel) {
    return (channel ? this.rows.all.filter(({ post }) => post.channel === channel) : this.#active)
      .filter(({ post, waiting_since: seq }) => seq && !post.resolved && this.hasQueue(post.channel))
      .sort((a, b) => a.since - b.since);
  }

  /** @param {string} [channel] Without one, all are counted. `isCut` says that there may be more. */
  countWaiting(channel) {
    const queues = [...this.channels.values()]
      .filter(({ name }) => name === (channel ?? name) && this.hasQueue(name));
    const listed = queues.length && this.#waitingIn(channel).length;
    return {
      count: queues.reduce((sum, { unlisted }) => sum + unlisted, listed),
      isCut: queues.some(({ more }) => more),
    };
  }

  /** The user's questions: unresolved ones first, then the newest. */
  get mine() {
    const isResolved = (/** @type {Row} */ { post }) => Number(Boolean(post.resolved));
    return this.#active
      .filter(({ post }) => this.channels.get(post.channel)?.staff === false && this.store.isOwn(post))
      .sort((a, b) => isResolved(a) - isResolved(b) || b.post.clock - a.post.clock);
  }

  /**
   * The unread announcements. Each space's newest comes first, so that a busy one hides no other.
   * A channel outside spaces, such as the whole school's, precedes the spaces.
   */
  get announcements() {
    const { announcements, unread, spaces, isMuted } = this.store;
    /** @type {Map<string, number>} */
    const counts = new Map();
    return this.#active
      .filter(({ post, post: { channel = '' } }) =>
        announcements.has(channel) && !isMuted(channel) && unread.has(post))
      .sort((a, b) => b.post.clock - a.post.clock)
      .map(({ post, post: { channel = '' } }) => {
        const space = spaces.get(channel) ?? channel;
        const rank = counts.get(space) ?? 0;
        counts.set(space, rank + 1);
        return { post, rank, isInSpace: spaces.has(channel) };
      })
      .sort((a, b) => a.rank - b.rank || Number(a.isInSpace) - Number(b.isInSpace));
  }

  get #listedPosts() {
    return [...this.#queuedIn(), ...this.mine, ...this.announcements].map(({ post }) => post);
  }

  snapshot() {
    const listed = new Set(this.#listedPosts);
    const rows = this.rows.snapshot();
    const read = rows
      .filter(({ post }) => !listed.has(post) && this.store.announcements.has(post.channel ?? ''));
    return [...rows.filter(({ post }) => listed.has(post)), ...read.slice(-READ_KEPT_MAX)];
  }

  /** @param {Replies.Home} reply */
  #fill({ waiting, mine, announcements, channels, more_mine: hasMoreOwn }) {
    this.hasMoreOwn = hasMoreOwn;
    this.channels = new Map(channels.map((channel) => {
      const listed = waiting.filter(({ post }) => post.channel === channel.name).length;
      return [channel.name, { ...channel, unlisted: channel.waiting - listed }];
    }));
    for (const post of announcements) this.#add(post);
    for (const { post, summary, since } of [...waiting, ...mine]) this.rows.put({ ...summary, post, since });
  }

  /**
   * Classmates' questions are kept too: the page may learn only later that an anonymous one is the user's.
   * @param {Post} post
   */
  #add(post) {
    const { rows } = this;
    if (rows.byKey.size >= ROWS_MAX) {
      const needed = this.#listedPosts;
      const kept = new Set(needed.slice(0, ROWS_MAX / 2));
      rows.drop((row) => !kept.has(row.post));
      rows.isOutdated ||= kept.size < needed.length;
    }
    const row = { ...firstSummary(post), post, since: writtenAt(post) };
    rows.put(row);
    return row;
  }

  /** @param {Change} change */
  #apply(change) {
    const { rows, store } = this;
    if (change.event === 'unread') rows.isOutdated ||= store.announcements.has(change.name.slice(1));
    if (change.event === 'channel' && change.settings && this.channels.has(change.channel)) {
      rows.isOutdated ||= Boolean(change.em_massa); // deleted replies are no longer answers
    }
    if (!('post' in change)) return;
    const { post } = change;
    const [row, channel] = [rows.byKey.get(keyOf(post)), this.channels.get(post.channel)];
    if (row && change.event === 'edit') row.post = post;
    if (channel) this.#applyToThread(change, channel);
    else if (!row && store.announcements.has(post.channel ?? '')) this.#add(post);
  }

  /**
   * @param {Extract<Change, {post: Post}>} change
   * @param {QuestionChannel} channel
   */
  #applyToThread({ event, post, question, summary, outdated }, { staff, unlisted }) {
    const { rows } = this;
    const isNew = event === 'post';
    const root = post.responde ? question : post;
    const known = rows.byKey.get(keyOf(post, post.responde ? post.thread : post.seq));
    // A question that waited before this event may be among the unlisted ones. A row would count it twice.
    const mayBeCounted = unlisted > 0 && !(isNew && (!post.responde || summary?.waiting_since === post.seq));
    const row = known ?? (root && (isNew || summary) && !mayBeCounted ? this.#add(root) : undefined);
    if (row && summary) {
      if (isNew && summary.last < row.last) return; // the reply to the request was newer
      const { waiting_since: seq = 0 } = summary;
      if (seq > row.post.seq && seq !== row.waiting_since && (isNew || seq === summary.last)) {
        // A reopening lacks the time of the follow-up, which usually comes just before it.
        row.since = isNew ? writtenAt(post) : Date.now() / 1000;
      }
      Object.assign(row, { waiting_since: 0 }, summary);
    } else if (row && isNew && post.responde) {
      const wasWaiting = row.waiting_since;
      countReply(row, post);
      if (!wasWaiting && row.waiting_since) row.since = writtenAt(post);
    } else if (staff || (row && this.store.isOwn(row.post))) {
      // A deleted answer or a reopened question may wait again.
      const mayWait = !isNew && (post.responde ? post.deleted : !post.deleted && !post.resolved);
      rows.isOutdated ||= Boolean(outdated || (mayWait && (!summary || summary.waiting_since)));
    }
    rows.isOutdated ||= unlisted > 0; // only the board knows the questions beyond the listed ones
  }
}
