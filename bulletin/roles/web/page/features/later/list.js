// @ts-check
// A dialog with a list that follows the user's saved and scheduled posts.

import { ignoreRefusal, insist } from '../../api/ask.js';
import { retryNow } from '../../api/backoff.js';
import { postAddress } from '../../basics/address.js';
import { coalesced } from '../../basics/coalesced.js';
import { arrange, element, isOutdated } from '../../basics/dom.js';
import { navigate } from '../../basics/navigation.js';
import { placeOf } from '../../model/places.js';
import { place } from '../../model/posts.js';
import { readLater } from '../../state/later.js';
import { panel, showOnce } from '../../widgets/panel.js';
import { preview } from '../../widgets/posts/preview.js';
import { reason } from '../../widgets/question.js';
import { showStatus } from '../../widgets/status.js';
import { say } from './sentences.js';

/** @typedef {{key: string, version: string, draw: () => (Node | string)[]}} Row */

export class LiveList {
  list = element('ol', { className: 'previews later-list' });
  #status = element('p', { className: 'muted', role: 'status' });
  #retry = element('button', { type: 'button', name: 'retry', hidden: true }, say('retry'));
  /** The stable place for the focus, since each row's buttons can go. */
  body = element('div', { className: 'later-body', tabIndex: -1 }, this.list, this.#status, this.#retry);
  /** Why the last read has failed. */
  #problem = '';

  /**
   * @param {import('./saved-posts.js').SavedPosts} posts
   * @param {string} id
   * @param {string} title
   * @param {() => void} redraw
   * @param {() => Replies.SavedItem[]} wanted Returns the items whose posts the list needs.
   */
  constructor(posts, id, title, redraw, wanted) {
    const board = (this.board = posts.board);
    const attempt = async () => {
      try {
        if (!board.savedItems) await readLater(board);
        await posts.update(wanted());
        this.#problem = '';
      } catch (error) {
        this.#problem = reason(error);
        throw error;
      } finally {
        redraw();
      }
    };
    this.refresh = coalesced(() => insist(attempt, () => this.dialog.open).catch(ignoreRefusal));
    this.#retry.onclick = () => {
      retryNow();
      this.refresh();
    };
    this.dialog = panel(id, title, this.body);
    this.dialog.addEventListener('close', board.onChange((change) => {
      if (['later', 'channels', 'channel', 'reloaded'].includes(change.event)) redraw();
      if (posts.expire(change) || change.event === 'later') this.refresh();
    }));
    showOnce(this.dialog);
  }

  /**
   * Closes the list, and shows a post or its thread.
   * @param {Parameters<typeof postAddress>[0]} target
   */
  goTo(target) {
    this.dialog.close();
    navigate(postAddress(target, (each) => this.board.exists(each)));
  }

  /** @param {Post} post Returns a button that shows its beginning, and leads to it. */
  preview(post) {
    const { board, board: { user: me } } = this;
    const name = placeOf(post, me);
    return preview(post, { me, open: () => this.goTo({ name, post: place(post) }), place: board.shown(name) });
  }

  /**
   * @param {Row[]} rows
   * @param {string} status
   */
  show(rows, status) {
    showStatus(this.#status, this.#problem || status);
    this.#retry.hidden = !this.#problem;
    arrange(this.list, rows, () => element('li'), (/** @type {HTMLElement} */ item, /** @type {Row} */ row) =>
      isOutdated(item, row.version) && item.replaceChildren(...row.draw()));
    if (document.activeElement === document.body) this.body.focus({ preventScroll: true });
  }
}
