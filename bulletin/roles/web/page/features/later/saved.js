// @ts-check
// The list of saved posts, the latest saved first.
// A removed post keeps its row, so that it can be saved again, and a second tap doesn't hit the next one.
// That row has no text, because the board no longer says whether the user may read it.

import { write } from '../../api/ask.js';
import { element, icon } from '../../basics/dom.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { targetOf } from '../../model/pending.js';
import { destinationOf, itemKey } from '../../state/later.js';
import { DRAWINGS } from '../../widgets/drawings.js';
import { previewKey } from '../../widgets/posts/preview.js';
import { reason } from '../../widgets/question.js';
import { LiveList } from './list.js';
import { askToRemind } from './remind.js';
import { SavedPosts } from './saved-posts.js';
import { reminderOf, restoring, say as sayOfSaving } from './saving.js';
import { say } from './sentences.js';
import { inWords } from './time-fields.js';

const PAGE = 30;

/** @typedef {import('../../state/store.js').Store} Store */

/** @param {Store} board */
export const openSaved = (board) => new SavedList(board).loadMore();

/** @type {(name: 'remind' | 'savePost' | 'unsave', onclick: () => unknown) => HTMLElement} */
const iconButton = (name, onclick) => element('button',
  { type: 'button', className: 'plain icon', name, title: sayCommon(name), 'aria-label': sayCommon(name), onclick },
  icon(DRAWINGS[name]));

/** @param {string} sentence */
const placeholder = (sentence) => element('p', { className: 'muted gone' }, sentence);

/** @param {HTMLElement} row If it shrank, another row's button would move under the finger. */
function keepHeight(row) {
  row.style.minHeight = `${row.getBoundingClientRect().height}px`;
}

/**
 * @typedef {object} Slot A place in the list.
 * @property {number} key The number of the item that first had this place. It stays if `item` changes.
 * @property {Replies.SavedItem} item A post that is saved again is a new item.
 * @property {boolean} isRemoved
 * @property {boolean} [wasReadable] Whether the post was shown, and so can be saved again.
 *   It is undefined until the post is read.
 */

class SavedList {
  /** @type {Slot[]} */
  #slots = [];
  #length = 0;
  #problem = '';
  #more = element('button', { type: 'button', className: 'plain more', hidden: true }, say('more'));

  /** @param {Store} board */
  constructor(board) {
    this.board = board;
    this.posts = new SavedPosts(board);
    this.view = new LiveList(this.posts, 'saved-posts', say('savedTitle'), () => this.#draw(),
      () => this.#updateSlots().filter(({ isRemoved }) => !isRemoved).map(({ item }) => item));
    this.#more.onclick = () => this.loadMore();
    this.view.list.after(this.#more);
  }

  loadMore() {
    this.view.body.focus({ preventScroll: true });
    this.#more.hidden = true;
    this.#length = this.#slots.length + PAGE;
    return this.view.refresh();
  }

  /** Returns the saved items that come after the last slot. */
  #following() {
    const last = this.#slots.at(-1)?.key ?? Infinity;
    return (this.board.savedItems ?? []).filter(({ number }) => number < last);
  }

  #updateSlots() {
    const { board, board: { savedItems = [] } } = this;
    const byNumber = new Map(savedItems.map((item) => [item.number, item])); // an erasure changes an item's key
    const byKey = new Map(savedItems.map((item) => [itemKey(board, item), item]));
    for (const slot of this.#slots) {
      const current = byNumber.get(slot.item.number) ?? byKey.get(itemKey(board, slot.item));
      Object.assign(slot, { item: current ?? slot.item, isRemoved: !current });
    }
    const added = this.#following().slice(0, this.#length - this.#slots.length);
    this.#slots.push(...added.map((item) => ({ key: item.number, item, isRemoved: false })));
    return this.#slots;
  }

  /** @type {(item: Replies.SavedItem, remove: boolean) => Promise<void>} */
  #change = async (item, remove) => {
    const { board } = this;
    const target = { user: board.user, ...targetOf(item) };
    const needsNumber = board.isErased(destinationOf(item)) && board.supports('UNSAVE_BY_NUMBER');
    const reminder = !remove && reminderOf(board, item);
    const request = reminder
      ? write('remind', { ...target, ...restoring(reminder) })
      : write('save', { ...target, remove, ...(needsNumber && { number: item.number }) });
    this.#problem = await request.then(() => '', reason);
    this.#draw();
  };

  /** @param {Slot} slot */
  #row = (slot) => {
    const { board } = this;
    const { key, item, isRemoved } = slot;
    const [found, at] = [this.posts.get(item), reminderOf(board, item)?.at];
    const isGone = isRemoved || (board.isOffline && found?.post && board.isExpired(found.post));
    const post = isGone ? undefined : found?.post;
    if (found) slot.wasReadable = Boolean(found.post);
    if (!found && slot.wasReadable === undefined) return [];
    const isShownAsRemoved = isRemoved || !found;
    const maySave = slot.wasReadable && !board.isErased(destinationOf(item));
    const draw = () => {
      const toggle = iconButton(isShownAsRemoved ? 'savePost' : 'unsave', () => {
        keepHeight(/** @type {HTMLElement} */ (toggle.closest('li')));
        this.#change(slot.item, !isShownAsRemoved);
      });
      if (isShownAsRemoved) {
        const sentence = at && maySave ? sayOfSaving('reminderCancelled') : say('removed');
        return [placeholder(sentence), maySave ? element('div', {}, toggle) : ''];
      }
      if (!post) return [placeholder(say('unavailable')), toggle];
      const shown = this.view.preview(post);
      if (at) shown.append(element('span', { className: 'due' }, say('remindsAt', { time: inWords(at) })));
      const remind = maySave ? iconButton('remind', () => askToRemind(board, post)) : '';
      return [shown, element('div', {}, toggle, remind)];
    };
    return { key: `${key}`, version: post ? previewKey(post, at) : `${isShownAsRemoved}`, draw };
  };

  #draw() {
    const slots = this.#updateSlots();
    const rows = slots.flatMap(this.#row);
    const isLoading = slots.some(({ isRemoved, wasReadable }) => !isRemoved && wasReadable === undefined);
    this.#more.hidden = isLoading || !this.#following().length;
    this.view.show(rows, this.#problem || (this.board.savedItems && !slots.length ? say('noSaved') : ''));
  }
}
