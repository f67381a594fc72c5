// @ts-check
// A dialog with a list that follows the user's saved and scheduled posts.

import { ignoreRefusal, insist, read } from '../../api/ask.js';
import { postAddress } from '../../basics/address.js';
import { coalesced } from '../../basics/coalesced.js';
import { arrange, element, isOutdated } from '../../basics/dom.js';
import { navigate } from '../../basics/navigation.js';
import { targetOf } from '../../model/pending.js';
import { placeOf } from '../../model/places.js';
import { place } from '../../model/posts.js';
import { savedKey } from '../../state/later.js';
import { panel, showOnce } from '../../widgets/panel.js';
import { preview } from '../../widgets/posts/preview.js';
import { showStatus } from '../../widgets/status.js';

/**
 * After these, a post may have expired, been missed, or belong to a channel that the user has lost.
 * `later` follows every change of the account, such as a new reminder or leaving a group.
 */
const CHANGES = ['later', 'channel', 'channels', 'reloaded'];

/** @typedef {{key: string, version: string, draw: () => (Node | string)[]}} Row */

export class LiveList {
  list = element('ol', { className: 'previews later-list' });
  #status = element('p', { className: 'muted', role: 'status' });
  /** The stable place for the focus, since each row's buttons can go. */
  body = element('div', { className: 'later-body', tabIndex: -1 }, this.list, this.#status);

  /**
   * @param {import('../../state/store.js').Store} board
   * @param {string} id
   * @param {string} title
   * @param {() => void} redraw
   * @param {() => Promise<void>} reread Reads the listed posts again.
   */
  constructor(board, id, title, redraw, reread) {
    this.board = board;
    this.refresh = coalesced(async () => {
      await reread().catch(ignoreRefusal);
      if (this.dialog.open) redraw();
    });
    this.dialog = panel(id, title, this.body);
    this.dialog.addEventListener('close', board.onChange((change) => {
      if (change.event === 'later') redraw();
      const isEdited = change.event === 'edit' && board.saved.has(savedKey(targetOf(change.post)));
      if (isEdited || CHANGES.includes(change.event)) this.refresh();
    }));
    showOnce(this.dialog);
  }

  /**
   * Reads the saved items, back to the oldest of some. If the dialog closes, the result is incomplete.
   * @param {Replies.SavedItem[]} items
   * @param {{reminded?: boolean}} filter
   */
  async readSaved(items, filter = {}) {
    /** @type {Replies.SavedItem[]} */
    const found = [];
    /** @type {number | undefined} */
    let before;
    while (items.some(({ number }) => number < (before ?? Infinity))) {
      const page = await insist(() => read('saved', { before, ...filter }), () => this.dialog.open);
      found.push(...page?.saved ?? []);
      if (!page?.more) break;
      before = page.saved.at(-1)?.number;
    }
    return found;
  }

  /** @param {Post} post Returns a button that shows its beginning, and leads to it. */
  preview(post) {
    const { board, board: { user: me } } = this;
    const name = placeOf(post, me);
    const open = () => {
      this.dialog.close();
      navigate(postAddress({ name, post: place(post) }, (each) => board.exists(each)));
    };
    return preview(post, { me, open, place: board.shown(name) });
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
