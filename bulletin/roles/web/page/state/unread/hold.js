// @ts-check
// Keeps the open conversation from counting as read again after a post was marked as unread. It outlasts a reload of the tab.

import { session } from '../../basics/storage.js';

const KEY = 'unread';

export class Hold {
  /** @type {number | null} The read position that is held. */
  #position = null;

  /**
   * Ends the hold on any other conversation.
   * @param {string} name
   * @param {import('../store.js').Store} board
   */
  constructor(name, board) {
    this.name = name;
    this.board = board;
    const [held, position] = JSON.parse(session.get(KEY) ?? '[]');
    if (held === name) this.#position = position;
    else session.remove(KEY);
  }

  /** Reading on in another tab, or on another device, ends it too. */
  get isOn() {
    return this.#position === this.board.read[this.name];
  }

  begin() {
    this.#position = this.board.read[this.name];
    session.set(KEY, JSON.stringify([this.name, this.#position]));
  }

  end() {
    this.#position = null;
    session.remove(KEY);
  }
}
