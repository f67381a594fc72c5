// @ts-check
// Shows a question in the state that the user has chosen, until the board's event says so.

import { isSamePost, reopens, setsState, withChanges } from '../model/pending.js';
import { isByMember } from '../model/questions.js';

const EVENT_TIMEOUT_MS = 3000; // the event may have come first, and a change without effect has none

/** @typedef {import('../model/pending.js').PostChange} PostChange */

export class PendingStates {
  /** @type {PostChange[]} They have left the outbox. */
  #confirmed = [];

  /**
   * @param {import('./store.js').Store} board
   * @param {() => void} changed
   */
  constructor(board, changed) {
    this.board = board;
    this.changed = changed;
    board.onChange((change) => {
      if (change.event !== 'edit') return;
      this.#confirmed = this.#confirmed.filter(({ target }) => !isSamePost(target, change.post));
    });
  }

  /** @param {PostChange} change */
  confirmed(change) {
    if (!setsState(change)) return;
    this.#confirmed.push(change);
    setTimeout(() => {
      this.#confirmed = this.#confirmed.filter((each) => each !== change);
      this.changed();
    }, EVENT_TIMEOUT_MS);
  }

  /**
   * @param {import('../model/questions.js').Thread} thread
   * @param {PostChange[]} unsent The changes in the outbox.
   */
  apply(thread, unsent) {
    const [{ board }, { post }] = [this, thread];
    const changes = [...this.#confirmed, ...unsent].filter(({ target }) => isSamePost(target, post));
    const waits = changes.some(reopens) && isByMember(post);
    const since = waits ? post.seq : thread.waiting_since;
    return { ...thread, post: withChanges(post, changes, board.user), waiting_since: since };
  }
}
