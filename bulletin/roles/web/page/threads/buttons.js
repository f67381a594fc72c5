// @ts-check
// The buttons above an open thread: follow it or stop that, and resolve or reopen it.

import { insist, write } from '../ask.js';
import { element, find, icon } from '../dom.js';
import { toast } from '../feedback/toast.js';
import { LEVEL_ICONS, MENTIONS, MUTED } from '../inbox/levels.js';
import { CHECK } from './card.js';
import { UNFOLLOWED, rootOf } from './marks.js';
import { say } from './sentences.js';

const REOPEN = 'M4 4.5v4h4M4.3 8.5a6 6 0 1 1-.1 3';

/**
 * @param {HTMLElement} button
 * @param {string} drawing
 * @param {string} label
 */
function paint(button, drawing, label) {
  if (button.title === label) return;
  button.title = label;
  button.replaceChildren(icon(drawing), element('span', {}, label));
}

export class ThreadButtons {
  /** @type {Post | undefined} */
  #root;
  #state = element('span', { className: 'tag resolved', hidden: true }, icon(CHECK), say('resolved'));
  #follow = element('button', { type: 'button', id: 'thread-follow', className: 'plain', hidden: true });
  #resolve = element('button', { type: 'button', id: 'thread-resolve', className: 'plain', hidden: true });

  /**
   * @param {import('../sync/store.js').Store} board
   * @param {object} hooks
   * @param {() => string} hooks.newId
   * @param {(request: Promise<unknown>) => void} hooks.report Says why, if the board refuses.
   * @param {(root: Post) => Promise<unknown>} hooks.resolved The user has resolved or reopened this thread.
   */
  constructor(board, hooks) {
    this.board = board;
    this.hooks = hooks;
    this.#follow.onclick = () => this.#root && hooks.report(this.#toggleFollowing(this.#root));
    this.#resolve.onclick = () => this.#root && hooks.report(this.#toggleResolved(this.#root));
    find('chain')?.append(this.#state, this.#follow, this.#resolve);
  }

  /**
   * @param {Post | undefined} root The first post of the open thread, if that is loaded.
   * @param {{isThreaded: boolean, moderates: boolean}} channel
   */
  show(root, { isThreaded, moderates }) {
    const { board } = this;
    this.#root = root;
    this.#state.hidden = !(isThreaded && root?.resolved);
    this.#follow.hidden = !root;
    this.#resolve.hidden = !(root && isThreaded && !root.deleted && !root.responde && !board.archived.has(root.channel ?? '') && (moderates || this.#isMine(root)));
    if (!root) return;
    const follows = this.#follows(root);
    paint(this.#follow, LEVEL_ICONS[follows ? MUTED : MENTIONS], say(follows ? 'unfollow' : 'follow'));
    paint(this.#resolve, root.resolved ? REOPEN : CHECK, say(root.resolved ? 'reopen' : 'resolve'));
  }

  /** @param {Post} post */
  #isMine(post) {
    return post.user === this.board.user && !post.bot;
  }

  /** @param {Post} root Its author begins to follow with the first reply. */
  #follows(root) {
    const after = this.board.threads.followsAfter(root.channel ?? '', rootOf(root) ?? root.seq);
    return after === undefined ? this.#isMine(root) : after !== UNFOLLOWED;
  }

  /** @type {(operation: string, root: Post, remove: boolean) => Promise<{seq: number}>} */
  #write = (operation, { channel, seq }, remove) => {
    const request = { user: this.board.user, channel, seq, remove, id: this.hooks.newId() };
    return insist(() => write(operation, request));
  };

  /** @param {Post} root */
  async #toggleFollowing(root) {
    const { board } = this;
    const [channel, stops] = [root.channel ?? '', this.#follows(root)];
    const { seq } = await this.#write('follow', root, stops);
    toast(say(stops ? 'unfollowed' : board.isMuted(channel) ? 'followedInMuted' : 'followed'));
    if (this.#follows(root) !== stops) return;
    // The event may take a second.
    const following = stops ? UNFOLLOWED : (board.channels.get(channel) ?? seq);
    board.apply({ event: 'thread', channel, seq, following, read: board.threads.position(channel, seq) || null });
  }

  /** @param {Post} root */
  async #toggleResolved(root) {
    await this.#write('resolve', root, Boolean(root.resolved));
    await this.hooks.resolved(root);
  }
}
