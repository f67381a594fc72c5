// @ts-check
// Which channel posts mention the user, reply to them, or are in a thread that they follow.
//
// The board's `unread` operation is the authority. Between two of its answers the page judges live posts itself, without a request.

import { timesCalled } from '../../model/formatting/markup.js';
import { UNFOLLOWED, rootOf } from './thread-marks.js';

const AUTHORS_KEPT = 2000;

/** @typedef {{channel: string, mentions: number[], roots?: number[]}} UnreadChannel */

export class MentionTally {
  /** @type {Map<string, Map<number, number | undefined>>} For each channel, the `seq` of the posts, each with its thread's root if that is known. */
  #numbers = new Map();
  /** @type {Map<string, string>} The authors of recent posts, which tell whom a reply is for. */
  #authors = new Map();
  /** @type {[Post, boolean][] | null} Verdicts since the board was asked, which its answer may predate. */
  #verdicts = null;

  /**
   * @param {string} me
   * @param {Set<string>} people All known user names.
   * @param {import('./thread-marks.js').ThreadMarks} [threads]
   */
  constructor(me, people, threads) {
    this.threads = threads;
    this.me = me;
    this.people = people;
  }

  /**
   * Records a new, edited or deleted post. Returns whether it is for the user, or undefined if only the board can tell.
   * @param {Post} post
   * @param {string} [repliedTo] The author of the post that it replies to, if the caller knows.
   */
  judge(post, repliedTo) {
    this.noteAuthor(post);
    const verdict = this.#isForMe(post, repliedTo ?? this.#authors.get(`${post.responde} ${post.channel}`));
    if (verdict === undefined) return undefined;
    this.#record(post, verdict);
    this.#verdicts?.push([post, verdict]);
    return verdict;
  }

  /** @param {Post} post Others may reply to it. */
  noteAuthor({ seq, channel, user, bot }) {
    this.#authors.set(`${seq} ${channel}`, bot ? '' : user);
    if (this.#authors.size > AUTHORS_KEPT) this.#authors.delete(this.#authors.keys().next().value ?? '');
  }

  /**
   * Replaces the tally with the board's. Calls must not overlap.
   * @param {() => Promise<UnreadChannel[]>} ask
   */
  async load(ask) {
    const verdicts = (this.#verdicts = /** @type {[Post, boolean][]} */ ([]));
    const channels = await ask().finally(() => (this.#verdicts = null));
    this.#numbers = new Map(channels.map(({ channel, mentions, roots = [] }) => [channel, new Map(mentions.map((seq, index) => [seq, roots[index]]))]));
    for (const [post, verdict] of verdicts) this.#record(post, verdict);
  }

  /** @param {Post} post Whether it is a reply in a thread that the user has stopped following. */
  isUnfollowed(post) {
    return this.#followsAfter(post) === UNFOLLOWED;
  }

  /** @param {Post} post */
  #followsAfter({ channel = '', thread }) {
    return thread ? this.threads?.followsAfter(channel, thread) : undefined;
  }

  /** @param {Post} post */
  has({ channel = '', seq }) {
    return this.#numbers.get(channel)?.has(seq) ?? false;
  }

  /**
   * @param {string} channel
   * @param {number} marker The last post that was read.
   */
  countAfter(channel, marker) {
    return this.rootsAfter(channel, marker).length;
  }

  /**
   * Returns the root of each unread post's thread, where that is known.
   * @param {string} channel
   * @param {number} marker
   */
  rootsAfter(channel, marker) {
    const unread = [...(this.#numbers.get(channel) ?? [])].filter(([seq, root]) => seq > marker && !(root && this.threads?.covers(channel, root, seq)));
    return unread.map(([, root]) => root);
  }

  /** @param {{channel?: string, seq: number}} post */
  rootOf({ channel = '', seq }) {
    return this.#numbers.get(channel)?.get(seq);
  }

  /**
   * Records a post's thread. That is unknown if an edit adds a mention to an old reply, which doesn't store its root.
   * @param {Post} post
   * @param {number | undefined} root
   */
  place(post, root) {
    if (root && this.has(post)) this.#numbers.get(post.channel ?? '')?.set(post.seq, root);
  }

  /**
   * Whether the thread of any post in a range is unknown.
   * @param {string} channel
   * @param {number} after
   * @param {number} last
   */
  hasUnplaced(channel, after, last) {
    return [...(this.#numbers.get(channel) ?? [])].some(([seq, root]) => !root && seq > after && seq <= last);
  }

  /** @param {string} channel It was deleted, and a new one may reuse its name and numbers. */
  drop(channel) {
    this.#numbers.delete(channel);
    this.#authors.clear();
  }

  /**
   * @param {Post} post
   * @param {string | undefined} repliedTo
   */
  #isForMe(post, repliedTo) {
    if (post.deleted || post.imported || post.user === this.me) return false;
    if (post.mencoes ? post.todos || post.mencoes.includes(this.me) : timesCalled(post.message, this.me, this.people, post.todos)) return true;
    if (!post.responde) return false;
    const after = this.#followsAfter(post);
    if (after !== undefined) return after !== UNFOLLOWED && (post.seq > after || repliedTo === this.me);
    if (repliedTo !== undefined) return repliedTo === this.me;
    return post.thread ? false : undefined; // a reply to the user would have made them follow its thread
  }

  /**
   * @param {Post} post
   * @param {boolean} isForMe
   */
  #record(post, isForMe) {
    const { channel = '', seq } = post;
    if (isForMe) this.#numbers.set(channel, (this.#numbers.get(channel) ?? new Map()).set(seq, rootOf(post) ?? this.rootOf(post)));
    else this.#numbers.get(channel)?.delete(seq);
  }
}
