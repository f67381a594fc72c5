// @ts-check
// The read positions that this browser keeps for all tabs of a user. They exist, perhaps empty, until the user leaves this browser.

import { local, session } from '../../basics/storage.js';

export class Marks {
  /** @param {string} user */
  constructor(user) {
    this.key = `read/${user}`;
  }

  /** Where the positions in threads are. */
  get threadsKey() {
    return `threads-${this.key}`;
  }

  /** Whether the user has not seen this board in this browser yet. */
  missing() {
    return JSON.parse(local.get(this.key)) === null;
  }

  /** @returns {string} The id of the board that the positions, and this tab's edits and replies, belong to. Empty if it is unknown. */
  board() {
    return session.get(`board-of-${this.key}`) ?? local.get(`board-of-${this.key}`) ?? '';
  }

  /** @param {string} id */
  setBoard(id) {
    for (const storage of [local, session]) storage.set(`board-of-${this.key}`, id);
  }

  clear() {
    local.set(this.key, 'null');
    for (const key of [`saved-${this.key}`, `lowered-${this.key}`]) local.remove(key);
  }

  /** @returns {Record<string, number>} The last post that was read in each conversation. */
  all() {
    return JSON.parse(local.get(this.key)) ?? {};
  }

  /** @param {Record<string, number | undefined>} changes */
  set(changes) {
    local.set(this.key, JSON.stringify({ ...this.all(), ...changes }));
  }

  /** @returns {Record<string, number>} The positions that the board has told, or was sent. If it tells a lower one, a post was marked as unread. */
  onBoard() {
    return JSON.parse(local.get(`saved-${this.key}`)) ?? {};
  }

  /** @param {Record<string, number | undefined>} changes */
  setOnBoard(changes) {
    local.set(`saved-${this.key}`, JSON.stringify({ ...this.onBoard(), ...changes }));
  }

  /** @returns {string[]} The conversations with a post that was marked as unread here, which the board has yet to learn. */
  lowered() {
    return JSON.parse(local.get(`lowered-${this.key}`)) ?? [];
  }

  /**
   * @param {string} name
   * @param {boolean} isLowered
   */
  setLowered(name, isLowered) {
    local.set(`lowered-${this.key}`, JSON.stringify([...this.lowered().filter((other) => other !== name), ...(isLowered ? [name] : [])]));
  }

  /** @returns {[string, number][]} The last post that was read in each thread. */
  inThreads() {
    return JSON.parse(local.get(this.threadsKey)) ?? [];
  }

  /** @param {[string, number][]} positions */
  setInThreads(positions) {
    local.set(this.threadsKey, JSON.stringify(positions));
  }
}

/**
 * Whether a user uses the board in this browser.
 * @param {string} user
 */
export const isKnown = (user) => local.get(new Marks(user).key) !== null;

/**
 * Records that a user does from now on.
 * @param {string} user
 */
export const welcome = (user) => isKnown(user) || new Marks(user).clear();
