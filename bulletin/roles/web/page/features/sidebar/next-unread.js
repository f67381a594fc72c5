// @ts-check
// Finds the thread or the conversation to read next.

import { HOME } from '../../basics/address.js';
import { placeKey } from '../../model/places.js';
import { starredNames } from './stars.js';

/** @typedef {import('../../state/store.js').Store} Store */
/** @typedef {{name: string, root?: number}} Place A conversation, or one of its threads. */

/** @type {(board: Store, name: string) => boolean} An archived space counts as read, as in the badges. */
export const isUnread = (board, name) => board.unread.count(name) > 0 && !board.isArchivedInSpace(name);

/** @type {(board: Store, name: string) => boolean} */
export const isPrivate = (board, name) => name[0] === '@' || board.isGroup(name);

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
   * Returns the most urgent place with new posts, or else the place that the user left half read the longest
   * ago, or else Home. Private messages come first, then the threads and channels with posts for the user,
   * then starred channels, and then the rest.
   * @param {string[]} listed The sidebar's conversations. Those that it hides come after them.
   * @param {Partial<Place>} current
   * @param {number} step 1 for down, or -1 for up. The search wraps around.
   * @param {(name: string) => boolean} [skips] Selects conversations to leave out.
   * @returns {Place}
   */
  find(listed, { name: current = '', root: openRoot }, step, skips = () => false) {
    const { board, board: { unread } } = this;
    const all = [...new Set([...listed, ...unread.posts.keys()])];
    if (step < 0) all.reverse();
    const names = [...new Set([...all.slice(Math.max(0, all.indexOf(current))), ...all])]
      .filter((name) => isUnread(board, name) && !skips(name));
    const hasOwnNews = (/** @type {string} */ name) => unread.countOutsideThreads(name) > 0
      || (name !== current && unread.marked(name).length > 0);
    const starred = new Set(starredNames(board));
    /** @type {(isWanted: (name: string) => boolean) => (Place & {newest: number})[]} */
    const conversations = (isWanted) => names.filter((name) => isWanted(name) && hasOwnNews(name))
      .map((name) => ({ name, newest: this.#newest(name) }));
    // A place that is listed twice keeps its first position in the map below.
    const candidates = [
      ...conversations((name) => isPrivate(board, name)),
      ...names.flatMap((name) =>
        [...unread.threadsForUser(name)].map(([root, seqs]) => ({ name, root, newest: Math.max(...seqs) }))),
      ...conversations((name) =>
        [...unread.mentions(name)].some(([seq, root]) => !unread.isOnlyInThread(name, seq, root))),
      ...conversations((name) => starred.has(name)),
      ...conversations(() => true),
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
