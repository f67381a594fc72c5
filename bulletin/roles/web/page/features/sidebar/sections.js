// @ts-check
// The sidebar's sections of channels. Muted channels and the archive can be folded.

import { element, find, icon, patch } from '../../basics/dom.js';
import { newCount, showCount } from '../../widgets/count.js';
import { say as sayOfInbox } from '../inbox/sentences.js';
import { say } from './sentences.js';
import { showSpaceRows } from './space-rows.js';

/** @type {(properties: object) => HTMLElement} */
const newToggle = (properties) =>
  element('button', { type: 'button', className: 'plain fold', ...properties },
    element('span', { className: 'hash' }, icon('m8 5 5 5-5 5')),
    element('bdi'), newCount(), newCount('calls'));

export class ChannelSections {
  #muted = newToggle({ id: 'muted-toggle', hidden: true });
  #archive = newToggle({ id: 'archive-toggle' });
  /** @type {WeakSet<HTMLElement>} The toggles that the user opened. */
  #opened = new WeakSet();
  #current = '';
  #isFiltered = false;

  /**
   * @param {import('../../state/store.js').Store} board
   * @param {(list: Element | null, channels: string[]) => void} fill
   * @param {() => void} redraw
   * @param {import('./space-rows.js').Waiting} waiting
   * @param {(list: Element, channels: string[]) => void} fillSpace Like `fill`, without the space's name.
   */
  constructor(board, fill, redraw, waiting, fillSpace) {
    this.rows = { waiting, fill: fillSpace };
    this.board = board;
    this.fill = fill;
    this.redraw = redraw;
    find('muted-channels')?.before(this.#muted);
    find('archive')?.prepend(this.#archive);
  }

  /**
   * A folded section still shows the open channel, and what the filter finds.
   * @param {ReturnType<typeof import('./channel-groups.js').groupChannels>} groups
   * @param {string | undefined} current
   * @param {boolean} isFiltered
   */
  show({ active, archived }, current, isFiltered) {
    const { board, fill } = this;
    this.#current = current ?? '';
    this.#isFiltered = isFiltered;
    showSpaceRows(find('spaces'), active.spaces, board, this.#current, this.rows);
    fill(find('channels'), active.channels.filter((channel) => !board.isMuted(channel)));

    const muted = active.channels.filter(board.isMuted);
    patch(this.#muted, { hidden: !muted.length });
    const mutedLabel = sayOfInbox('mutedChannels', { count: muted.length });
    const isUnfolded = this.#fold(this.#muted, mutedLabel, []);
    fill(find('muted-channels'), muted.filter((each) => isUnfolded(each) || board.unread.calls(`#${each}`)));

    const count = archived.spaces.length + archived.channels.length;
    const all = [...archived.channels, ...archived.spaces.flatMap(({ channels }) => channels)];
    const isVisible = this.#fold(this.#archive, say('archive', { count }), all);
    find('archive')?.toggleAttribute('hidden', !count);
    const spaces = archived.spaces.filter(({ channels }) => channels.some(isVisible));
    showSpaceRows(find('archived-spaces'), spaces, board, this.#current, this.rows);
    fill(find('archived-channels'), archived.channels.filter(isVisible));
  }

  /**
   * Updates a section's toggle, and returns the test for whether a channel in it is visible.
   * @param {HTMLElement} toggle
   * @param {string} label
   * @param {string[]} channels The toggle counts the unread posts of those that it hides.
   */
  #fold(toggle, label, channels) {
    const isOpen = this.#isFiltered || this.#opened.has(toggle);
    patch(toggle, { 'aria-expanded': isOpen });
    toggle.onclick = () => {
      if (this.#isFiltered) return;
      this.#opened[isOpen ? 'delete' : 'add'](toggle);
      this.redraw();
      if (!isOpen) toggle.closest('#archive')?.scrollIntoView({ block: 'nearest' });
    };
    const isVisible = (/** @type {string} */ channel) => isOpen || this.#current === `#${channel}`;
    const [, text, unreadBadge, callsBadge] = /** @type {HTMLElement[]} */ ([...toggle.children]);
    patch(text, { textContent: label });
    const { unread } = this.board;
    const hidden = channels.filter((channel) => !isVisible(channel)).map((channel) => `#${channel}`);
    const count = hidden.reduce((sum, name) => sum + unread.count(name), 0);
    const calls = hidden.reduce((sum, name) => sum + unread.calls(name), 0);
    const isProminent = hidden.some((name) => unread.isProminent(name) && unread.count(name));
    toggle.classList.toggle('prominent', isProminent);
    showCount(unreadBadge, count > calls ? count : 0, 'unread');
    showCount(callsBadge, calls, 'unreadForYou');
    return isVisible;
  }
}
