// @ts-check
// A dialog with a list that follows the user's saved and scheduled posts.

import { arrange, element, isOutdated } from '../../basics/dom.js';
import { panel, showOnce } from '../../widgets/panel.js';
import { showStatus } from '../../widgets/status.js';

/** @typedef {{key: string, version: string, draw: () => (Node | string)[]}} Row */

export class LiveList {
  list = element('ol', { className: 'previews later-list' });
  #status = element('p', { className: 'muted', role: 'status' });
  /** The stable place for the focus, since each row's buttons can go. */
  body = element('div', { className: 'later-body', tabIndex: -1 }, this.#status, this.list);

  /**
   * @param {import('../../state/store.js').Store} board
   * @param {string} id
   * @param {string} title
   * @param {() => void} redraw
   */
  constructor(board, id, title, redraw) {
    document.getElementById(id)?.remove(); // a slow load invites a second tap
    this.dialog = panel(id, title, this.body);
    this.dialog.addEventListener('close', board.onChange(({ event }) => event === 'later' && redraw()));
    showOnce(this.dialog);
  }

  /**
   * @param {Row[]} rows
   * @param {string} status
   */
  show(rows, status) {
    showStatus(this.#status, status);
    arrange(this.list, rows, () => element('li'), (/** @type {HTMLElement} */ item, /** @type {Row} */ row) =>
      isOutdated(item, row.version) && item.replaceChildren(...row.draw()));
    if (document.activeElement === document.body) this.body.focus({ preventScroll: true });
  }
}
