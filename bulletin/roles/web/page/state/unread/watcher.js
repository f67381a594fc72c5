// @ts-check
// Keeps the tally of mentions current with few requests, and decides which new posts notify the user.

import { ignoreRefusal, insist, read } from '../../api/ask.js';
import { coalesced } from '../../basics/coalesced.js';
import { withoutMention } from '../../model/formatting/mention.js';
import { EVERYTHING, MENTIONS, MUTED, notifies } from '../../model/levels.js';

const SOON = 3000; // ms in which doubts are collected for one request
const EVENTUALLY = 30000; // ms, the same for a reply that begins by mentioning somebody else, and so is almost certainly for them

export class MentionWatcher {
  /** @type {Post[]} New replies whose recipient the board has yet to tell. */
  #undecided = [];
  #deadline = Infinity;
  #timer = 0;

  /**
   * @param {import('../store.js').Store} board
   * @param {object} hooks
   * @param {(post: Post) => string | undefined} hooks.repliedTo The author of the post that this one replies to, if that is loaded.
   * @param {(post: Post) => void} hooks.notify
   * @param {() => void} hooks.changed Called after each recount.
   */
  constructor(board, hooks) {
    this.board = board;
    this.hooks = hooks;
    /** Asks the board now. */
    this.reload = coalesced(() => this.#load());
  }

  /**
   * Like `judge`, but may notify.
   * @param {Post} post A new post in a channel.
   */
  arrived(post) {
    const isForMe = this.judge(post);
    if (post.user === this.board.user || post.deleted) return isForMe;
    if (notifies(this.#levelOf(post), isForMe ?? false)) this.hooks.notify(post);
    else if (isForMe === undefined) this.#undecided.push(post);
    return isForMe;
  }

  /**
   * Has the board asked within `delay` ms. All calls until then share one request.
   * @param {number} delay
   */
  expire(delay = SOON) {
    if (Date.now() + delay >= this.#deadline) return;
    this.#deadline = Date.now() + delay;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(this.reload, delay);
  }

  /**
   * Whether a post still notifies, given the deletions, names and levels that are known now.
   * @param {Post} post
   */
  stillNotifies(post) {
    const { board } = this;
    const isForMe = board.mentions.has(post) && board.mentions.judge(post, this.hooks.repliedTo(post)) !== false;
    return notifies(this.#levelOf(post), isForMe);
  }

  /** @param {Post} post A thread that the user has stopped following is silent at any level, except for mentions. */
  #levelOf(post) {
    const level = this.board.level(post.channel);
    return level === EVERYTHING && this.board.mentions.isUnfollowed(post) ? MENTIONS : level;
  }

  /**
   * Updates the tally for a post without notifying, and returns whether the post is for the user, if that is known.
   * @param {Post} post
   */
  judge(post) {
    const isForMe = this.board.mentions.judge(post, this.hooks.repliedTo(post));
    if (isForMe === undefined) {
      const isUrgent = this.board.level(post.channel) !== MUTED && withoutMention(post.message) === post.message;
      this.expire(isUrgent ? SOON : EVENTUALLY);
    }
    return isForMe;
  }

  async #load() {
    const { board } = this;
    const undecided = this.#undecided.splice(0);
    clearTimeout(this.#timer);
    this.#deadline = Infinity;
    if ([...board.channels.keys()].some((channel) => board.mayHaveUnread(channel))) {
      await board.mentions.load(() => this.#readUnread()).catch(ignoreRefusal);
    }
    for (const post of undecided) if (notifies(board.level(post.channel), board.mentions.has(post))) this.hooks.notify(post);
    this.hooks.changed();
  }

  async #readUnread() {
    const { channels } = await insist(() => read('unread', { uncounted: true }));
    this.board.setUncounted(channels);
    return channels;
  }
}
