// @ts-check
// The list of saved posts, the latest saved first.

import { read, write } from '../../api/ask.js';
import { postAddress } from '../../basics/address.js';
import { element, icon } from '../../basics/dom.js';
import { navigate } from '../../basics/navigation.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { targetOf } from '../../model/pending.js';
import { placeOf } from '../../model/places.js';
import { place } from '../../model/posts.js';
import { savedKey } from '../../state/later.js';
import { DRAWINGS } from '../../widgets/drawings.js';
import { preview, previewKey } from '../../widgets/posts/preview.js';
import { reason } from '../../widgets/question.js';
import { say as sayOfLinks } from './links.js';
import { LiveList } from './list.js';
import { askToRemind, reminderTime } from './remind.js';
import { say } from './sentences.js';
import { inWords } from './time-fields.js';

const PAGE = 30;

/** @typedef {import('../../state/store.js').Store} Store */

/** @param {Store} board */
export const openSaved = (board) => new SavedList(board).loadMore();

/** @type {(name: 'remind' | 'unsave', onclick: () => unknown) => HTMLElement} */
const iconButton = (name, onclick) => element('button',
  { type: 'button', className: 'plain icon', name, title: sayCommon(name), 'aria-label': sayCommon(name), onclick },
  icon(DRAWINGS[name]));

class SavedList {
  /** @type {Replies.SavedItem[]} */
  #items = [];
  /** @type {number | undefined} Where the next page begins. */
  #before;
  #isComplete = false;
  #problem = '';
  #more = element('button', { type: 'button', className: 'plain more', hidden: true }, say('more'));

  /** @param {Store} board */
  constructor(board) {
    this.board = board;
    this.view = new LiveList(board, 'saved-posts', sayOfLinks('saved'), () => {
      this.#items = this.#items.filter((item) => board.saved.has(savedKey(item)));
      this.#draw();
    });
    this.#more.onclick = () => this.loadMore();
    this.view.body.append(this.#more);
  }

  async loadMore() {
    this.view.body.focus({ preventScroll: true });
    this.#more.hidden = true;
    await this.#attempt(async () => {
      const { saved, more } = await read('saved', { before: this.#before, limit: PAGE });
      this.#items.push(...saved);
      this.#before = saved.at(-1)?.number;
      this.#isComplete = !more;
    });
    this.#more.hidden = this.#isComplete;
  }

  /** @param {() => Promise<void>} request */
  async #attempt(request) {
    this.#problem = await request().then(() => '', reason);
    this.#draw();
  }

  /** @param {Replies.SavedItem} item */
  #remove = (item) => this.#attempt(async () => {
    await write('save', { user: this.board.user, ...targetOf(item), remove: true });
    this.#items = this.#items.filter((each) => each !== item);
  });

  /** @param {Post} post */
  #open(post) {
    const { board } = this;
    this.view.dialog.close();
    navigate(postAddress({ name: placeOf(post, board.user), post: place(post) }, (name) => board.exists(name)));
  }

  /** @param {Replies.SavedItem} item */
  #row = (item) => {
    const { board, board: { user: me } } = this;
    const [{ post }, at] = [item, reminderTime(board, item)];
    const draw = () => {
      const remove = iconButton('unsave', () => this.#remove(item));
      if (!post) return [element('p', { className: 'muted gone' }, say('unavailable')), remove];
      const shown = preview(post, { me, open: () => this.#open(post), place: board.shown(placeOf(post, me)) });
      if (at) shown.append(element('span', { className: 'due' }, say('remindsAt', { time: inWords(at) })));
      return [shown, element('div', {}, remove, iconButton('remind', () => askToRemind(board, post)))];
    };
    return { key: savedKey(item), version: post ? previewKey(post, at) : '', draw };
  };

  #draw() {
    const isEmpty = this.#isComplete && !this.#items.length;
    this.view.show(this.#items.map(this.#row), this.#problem || (isEmpty ? say('noSaved') : ''));
  }
}
