// @ts-check
// A dialog with a list that follows the user's saved and scheduled posts.

import { postAddress } from '../../basics/address.js';
import { arrange, element, isOutdated } from '../../basics/dom.js';
import { navigate } from '../../basics/navigation.js';
import { placeOf } from '../../model/places.js';
import { place } from '../../model/posts.js';
import { panel, showOnce } from '../../widgets/panel.js';
import { preview } from '../../widgets/posts/preview.js';
import { showStatus } from '../../widgets/status.js';

/** The changes that can alter the list's entries, or the channels that the user can read. */
const CHANGES = ['later', 'settings', 'channel', 'channels'];

/** @typedef {{key: string, version: string, draw: () => (Node | string)[]}} Row */

export class LiveList {
  list = element('ol', { className: 'previews later-list' });
  #status = element('p', { className: 'muted', role: 'status' });
  /** The stable place for the focus, since each row's buttons can go. */
  body = element('div', { className: 'later-body', tabIndex: -1 }, this.list, this.#status);
  /** @type {Map<number, Post>} The latest version of each listed post, by its clock. */
  #posts = new Map();

  /**
   * @param {import('../../state/store.js').Store} board
   * @param {string} id
   * @param {string} title
   * @param {() => void} redraw
   */
  constructor(board, id, title, redraw) {
    this.board = board;
    document.getElementById(id)?.remove(); // a slow load invites a second tap
    this.dialog = panel(id, title, this.body);
    this.dialog.addEventListener('close', board.onChange((change) => {
      const isEdited = change.event === 'edit' && this.#posts.has(change.post.clock);
      if (isEdited) this.#posts.set(change.post.clock, change.post);
      if (isEdited || CHANGES.includes(change.event)) redraw();
    }));
    showOnce(this.dialog);
  }

  /** @param {Post} [listed] Returns its latest version, if the user can still read that. */
  current(listed) {
    if (!listed) return undefined;
    const post = this.#posts.get(listed.clock) ?? listed;
    this.#posts.set(post.clock, post);
    return post.deleted || (post.channel && !this.board.channels.has(post.channel)) ? undefined : post;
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
