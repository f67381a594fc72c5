// @ts-check
// Finds the thread or the conversation to read next.

import { HOME } from '../../basics/address.js';
import { placeKey } from '../../model/places.js';

/** @typedef {import('../../state/store.js').Store} Store */
/** @typedef {{name: string, root?: number}} Place A conversation, or one of its threads. */

/** @type {(board: Store, name: string) => boolean} An archived space counts as read, as in the badges. */
export const isUnread = (board, name) => board.unread.count(name) > 0 && !board.isArchivedInSpace(name);

export class NextUnread {
  /** @type {Map<string, number>} For each place that was open, its newest post then. The latest visit is last. */
  #visited = new Map();

  /** @param {Store} board */
  constructor(board) {
    this.board = board;
  }

  /**
   * Notes that a place is open. If the reader leaves it half read, it waits until all others had their turn.
   * @type {(name: string, root?: number) => void}
   */
  visit = (name, root) => {
    this.#visited.delete(placeKey(name, root));
    this.#visited.set(placeKey(name, root), this.#newest(name));
  };

  #newest = (/** @type {string} */ name) => this.board.unread.posts.get(name)?.newest ?? 0;

  /**
   * Returns a thread with new posts for the user, or else a conversation with any, or else the place that
   * they left half read the longest ago, or else Home.
   * @param {string[]} listed The sidebar's conversations. Those that it hides come after them.
   * @param {Partial<Place>} current
   * @param {number} step 1 for down, or -1 for up. The search wraps around.
   * @returns {Place}
   */
  find(listed, { name: current = '', root: openRoot }, step) {
    const { board, board: { unread } } = this;
    const all = [...new Set([...listed, ...unread.posts.keys()])];
    if (step < 0) all.reverse();
    const names = [...new Set([...all.slice(Math.max(0, all.indexOf(current))), ...all])]
      .filter((name) => isUnread(board, name));
    const hasOwnNews = (/** @type {string} */ name) => unread.countOutsideThreads(name) > 0
      || (name !== current && unread.marked(name).length > 0);
    /** @type {(Place & {newest: number})[]} */
    const candidates = [
      ...names.flatMap((name) =>
        [...unread.threadsForUser(name)].map(([root, seqs]) => ({ name, root, newest: Math.max(...seqs) }))),
      ...names.filter(hasOwnNews).map((name) => ({ name, newest: this.#newest(name) })),
    ];
    const places = new Map(candidates.map((each) => [placeKey(each.name, each.root), each]));
    places.delete(placeKey(current, openRoot));
    const [next] = [
      ...[...places].flatMap(([key, each]) => (each.newest > (this.#visited.get(key) ?? -1) ? each : [])),
      ...[...this.#visited.keys()].flatMap((key) => places.get(key) ?? []),
    ];
    return next ?? { name: HOME };
  }
}
