// @ts-check
// The staff's queue of unanswered questions in the open channel, and the button that leads through it.

import { element, find, icon } from '../../basics/dom.js';
import { navigate } from '../../basics/navigation.js';
import { ThreadList } from '../../state/thread-list.js';
import { threadAddress } from './card.js';
import { say } from './sentences.js';

const ARROW = 'M4 10h12M11 5l5 5-5 5';

export class Queue {
  /** @type {ThreadList | null} */
  list = null;
  /** The `waiting_since` of the question that was opened last. It keeps the place once that is answered. */
  #place = 0;
  /** @type {Post | undefined} */
  #next;
  #label = element('span');
  #button = element('button', { type: 'button', id: 'thread-next', className: 'plain', hidden: true },
    this.#label, icon(ARROW));

  /**
   * @param {import('../../state/store.js').Store} board
   * @param {() => void} changed
   */
  constructor(board, changed) {
    this.board = board;
    this.changed = changed;
    this.#button.onclick = () => this.openNext();
    find('chain')?.append(this.#button);
  }

  /** A plus says that the board has not examined all open threads. */
  get count() {
    const { isLoaded, threads = [], hasOlder } = this.list ?? {};
    return isLoaded ? `${threads.length}${hasOlder ? '+' : ''}` : '…';
  }

  /**
   * @param {string} channel Empty unless the user moderates the open threaded channel.
   * @param {number} [current] The root of the open thread.
   */
  show(channel, current) {
    if (channel !== (this.list?.channel ?? '')) {
      this.list?.close();
      this.list = channel ? new ThreadList(this.board, channel, 'unanswered', this.changed) : null;
    }
    const threads = this.list?.threads ?? [];
    const open = threads.find(({ post }) => post.seq === current);
    this.#place = current === undefined ? 0 : (open?.waiting_since ?? this.#place);
    const others = threads.filter((thread) => thread !== open);
    this.#next = (others.find(({ waiting_since: since = 0 }) => since > this.#place) ?? others[0])?.post;
    this.#button.hidden = !this.#next;
    const label = say('next', { count: others.length });
    if (this.#label.textContent !== label) this.#label.textContent = label;
  }

  openNext() {
    if (this.#next) navigate(threadAddress(this.board, this.#next));
  }
}
