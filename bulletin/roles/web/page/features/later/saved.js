// @ts-check
// The list of saved posts, the latest saved first.
// A removed post keeps its row, so that it can be saved again, and a second tap doesn't hit the next one.
// That row has no text, because the board no longer says whether the user may read it.

import { read, write } from '../../api/ask.js';
import { element, icon } from '../../basics/dom.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { targetOf } from '../../model/pending.js';
import { savedKey } from '../../state/later.js';
import { DRAWINGS } from '../../widgets/drawings.js';
import { previewKey } from '../../widgets/posts/preview.js';
import { reason } from '../../widgets/question.js';
import { LiveList } from './list.js';
import { askToRemind, reminderTime } from './remind.js';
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

/** @param {'removed' | 'unavailable'} sentence */
const placeholder = (sentence) => element('p', { className: 'muted gone' }, say(sentence));

/** @param {HTMLElement} row If it shrank, another row's button would move under the finger. */
function keepHeight(row) {
  row.style.minHeight = `${row.getBoundingClientRect().height}px`;
}

class SavedList {
  /** @type {Replies.SavedItem[]} */
  #items = [];
  /** @type {number | undefined} Where the next page begins. */
  #before;
  /** @type {Set<Replies.SavedItem>} */
  #removed = new Set();
  /** The request for the latest page. */
  #loading = Promise.resolve();
  #isComplete = false;
  #problem = '';
  #more = element('button', { type: 'button', className: 'plain more', hidden: true }, say('more'));

  /** @param {Store} board */
  constructor(board) {
    this.board = board;
    this.view = new LiveList(board, 'saved-posts', say('savedTitle'), () => this.#draw(),
      () => this.#reread());
    this.#more.onclick = () => this.loadMore();
    this.view.list.after(this.#more);
  }

  async loadMore() {
    this.view.body.focus({ preventScroll: true });
    this.#more.hidden = true;
    this.#loading = this.#attempt(async () => {
      const { saved, more } = await read('saved', { before: this.#before, limit: PAGE });
      this.#items.push(...saved);
      this.#before = saved.at(-1)?.number;
      this.#isComplete = !more;
    });
    await this.#loading;
    this.#more.hidden = this.#isComplete;
  }

  async #reread() {
    await this.#loading; // that page may be older than the change
    const items = [...this.#items];
    const saved = await this.view.readSaved(items);
    for (const item of items) {
      // A post that is saved again has a new number.
      const current = saved.find(({ number }) => number === item.number)
        ?? saved.find((each) => savedKey(each) === savedKey(item));
      this.#removed[current ? 'delete' : 'add'](item);
      // An erasure renames the recipient. A removed item keeps its post, which gives its row a button.
      if (current) Object.assign(item, targetOf(current), { post: current.post });
    }
  }

  /** @param {() => Promise<void>} request */
  async #attempt(request) {
    this.#problem = await request().then(() => '', reason);
    this.#draw();
  }

  /** @type {(item: Replies.SavedItem, remove: boolean) => Promise<void>} */
  #change = (item, remove) => this.#attempt(async () => {
    await write('save', { user: this.board.user, ...targetOf(item), remove });
    this.view.refresh();
  });

  /** @param {Replies.SavedItem} item */
  #row = (item) => {
    const { board } = this;
    const [{ post }, at, isRemoved] = [item, reminderTime(board, item), this.#removed.has(item)];
    const draw = () => {
      const toggle = iconButton(isRemoved ? 'savePost' : 'unsave', () => {
        keepHeight(/** @type {HTMLElement} */ (toggle.closest('li')));
        this.#change(item, !isRemoved);
      });
      if (isRemoved) return [placeholder('removed'), post ? element('div', {}, toggle) : ''];
      if (!post) return [placeholder('unavailable'), toggle];
      const shown = this.view.preview(post);
      if (at) shown.append(element('span', { className: 'due' }, say('remindsAt', { time: inWords(at) })));
      return [shown, element('div', {}, toggle, iconButton('remind', () => askToRemind(board, post)))];
    };
    return { key: `${item.number}`, version: post ? previewKey(post, at, isRemoved) : `${isRemoved}`, draw };
  };

  #draw() {
    const isEmpty = this.#isComplete && !this.#items.length;
    this.view.show(this.#items.map(this.#row), this.#problem || (isEmpty ? say('noSaved') : ''));
  }
}
