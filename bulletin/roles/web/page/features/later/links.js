// @ts-check
// The buttons that open the lists of saved and of scheduled posts. Each shows only if its list has entries.

import { element, icon, isOutdated } from '../../basics/dom.js';
import { sentenceTable } from '../../basics/sentence-table.js';
import { destinationOf } from '../../state/later.js';
import { DRAWINGS } from '../../widgets/drawings.js';
import { orOfferReload } from '../../widgets/lazy.js';

const say = sentenceTable({
  saved: 'Saved posts',
  scheduled: 'Scheduled',
  stopped: 'Not sent: {count}',
});

/** @typedef {import('../../state/store.js').Store} Store */

export class LaterLinks {
  node = element('div', { className: 'later-links', hidden: true });
  /** @type {string | undefined} */
  #name;
  #saved = this.#button('saved', async () => (await import('./saved.js')).openSaved);
  #scheduled = this.#button('scheduled', async () => (await import('./scheduled.js')).openScheduled);

  /** @param {Store} board */
  constructor(board) {
    this.board = board;
  }

  /**
   * @param {'saved' | 'scheduled'} list
   * @param {() => Promise<(board: Store, name?: string) => unknown>} load
   */
  #button(list, load) {
    const onclick = async () => {
      const open = await orOfferReload(load()); // a slow load invites a second tap
      if (!document.querySelector(`#${list}-posts[open]`)) await open?.(this.board, this.#name);
    };
    const button = { type: 'button', className: `plain ${list}`, 'aria-haspopup': 'dialog', onclick };
    return this.node.appendChild(element('button', button,
      icon(list === 'saved' ? DRAWINGS.savePost : DRAWINGS.remind), say(list), ' ', element('span')));
  }

  /** @param {string} [name] A conversation, to offer only the posts that are scheduled for it. */
  show(name) {
    this.#name = name;
    const saved = name ? 0 : this.board.saved.size;
    const scheduled = this.board.scheduled.filter((entry) => !name || destinationOf(entry) === name);
    const stopped = scheduled.filter((entry) => entry.stopped).length;
    if (!isOutdated(this.node, saved, scheduled.length, stopped)) return;
    this.node.hidden = !saved && !scheduled.length;
    this.#saved.hidden = !saved;
    this.#saved.lastChild.textContent = saved;
    this.#scheduled.hidden = !scheduled.length;
    this.#scheduled.lastChild.replaceChildren(`${scheduled.length}${stopped ? ' · ' : ''}`,
      stopped ? element('b', { className: 'error' }, say('stopped', { count: stopped })) : '');
  }
}
