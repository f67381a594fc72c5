// @ts-check
// The bell in a conversation's header, and its menu of notification levels.

import { write } from '../../api/ask.js';
import { element, icon } from '../../basics/dom.js';
import { EVERYTHING, LEVEL_ICONS, MENTIONS, MUTED, NEW_THREADS } from '../../model/levels.js';
import { itemForKey } from '../../widgets/arrows.js';
import { CHECK } from '../../widgets/drawings.js';
import { leave, say as sayOfMembership } from '../../widgets/membership.js';
import { reason } from '../../widgets/question.js';
import { toast } from '../../widgets/toast.js';
import { withDialogs } from '../privacy/menu.js';
import { say } from './sentences.js';

/** @typedef {import('../../model/levels.js').Level} Level */

const NAMES = /** @type {const} */ ({
  [EVERYTHING]: 'everything',
  [NEW_THREADS]: 'threads',
  [MENTIONS]: 'mentions',
  [MUTED]: 'muted',
});
/** @type {Level[]} */
const LEVELS = [EVERYTHING, NEW_THREADS, MENTIONS, MUTED];
const DOOR = 'M8 3.5H4.5v13H8M8.5 10H16M13 6.8l3.2 3.2-3.2 3.2';

export class LevelMenu {
  #channel = '';
  #isPrivate = false;
  #heading = element('h2', { id: 'levels-title' });
  #menu = element('div', { role: 'menu', 'aria-labelledby': 'levels-title' });
  #dialog = element('dialog', { id: 'levels', 'aria-labelledby': 'levels-title' }, element('div', {}, this.#heading, this.#menu));

  /**
   * @param {import('../../state/store.js').Store} board
   * @param {HTMLElement} bell
   * @param {() => Promise<unknown>} changed Reloads the user's settings.
   */
  constructor(board, bell, changed) {
    this.board = board;
    this.bell = bell;
    this.changed = changed;
    bell.onclick = () =>
      this.#isPrivate ? withDialogs('openPersonOptions', board, this.#channel) : this.#open();
    this.#dialog.onclick = (/** @type {Event} */ { target }) => target === this.#dialog && this.#dialog.close(); // the backdrop
    this.#menu.onkeydown = (/** @type {KeyboardEvent} */ event) => this.#step(event);
    document.body.append(this.#dialog);
  }

  /** @param {string} name The open conversation, or empty. */
  show(name) {
    const channel = name.slice(1);
    this.#isPrivate = name[0] === '@';
    if (channel !== this.#channel) this.#dialog.close();
    this.#channel = channel;
    this.bell.hidden = !channel || this.board.isOutside(channel);
    /** @type {Level} */
    let level = this.board.level(channel);
    if (this.board.settings.autores_bloqueados?.includes(channel)) level = MUTED;
    else if (this.#isPrivate && level !== MUTED) level = EVERYTHING;
    if (this.bell.dataset.level === level) return;
    this.bell.dataset.level = level;
    this.bell.title = `${say('notifications')}: ${say(NAMES[level])}`;
    this.bell.setAttribute('aria-label', this.bell.title);
    this.bell.replaceChildren(icon(LEVEL_ICONS[level]));
  }

  #open() {
    const { board } = this;
    const channel = this.#channel;
    const usual = board.usualLevel(channel);
    this.#heading.textContent = say('notificationsIn', { name: board.shown(`#${channel}`) });
    this.#menu.replaceChildren(...LEVELS.filter(
      (level) => level !== NEW_THREADS || level === usual
    ).map((level) => {
      const isChosen = level === board.level(channel);
      const onclick = () => this.#choose(channel, level);
      return element('button', { type: 'button', className: 'plain', role: 'menuitemradio', 'aria-checked': isChosen, 'data-level': level, autofocus: isChosen, onclick },
        icon(LEVEL_ICONS[level]),
        element('span', {},
          element('b', {}, say(NAMES[level])), level === usual ? element('span', { className: 'muted' }, ` ${say('usual')}`) : '', ' ',
          element('small', { className: 'muted' }, say(`${NAMES[level]}Help`))),
        icon(CHECK));
    }));
    if (board.isJoinable(channel)) this.#menu.append(this.#leaveItem(channel));
    this.#dialog.showModal();
  }

  /** @param {string} channel */
  #leaveItem(channel) {
    const onclick = () => {
      this.#dialog.close();
      leave(this.board, channel).catch((error) => toast(reason(error)));
    };
    return element('button', { type: 'button', id: 'leave-channel', className: 'plain', role: 'menuitem', onclick },
      icon(DOOR),
      element('span', {}, element('b', {}, sayOfMembership('leaveChannel')), ' ',
        element('small', { className: 'muted' }, sayOfMembership('leaveHelp'))));
  }

  /** @param {KeyboardEvent} event */
  #step(event) {
    const items = [...this.#menu.children];
    const next = itemForKey(event.key, items, items.indexOf(event.target));
    if (!next) return;
    next.focus();
    event.preventDefault();
  }

  /**
   * @param {string} channel
   * @param {Level} level
   */
  async #choose(channel, level) {
    this.#dialog.close();
    try {
      await write('set', {
        user: this.board.user,
        setting: 'avisos',
        which: channel,
        value: level === NEW_THREADS ? null : level,
      });
    } catch (error) {
      toast(say('notSaved', { reason: reason(error) }));
      return;
    }
    toast(say(`${NAMES[level]}Set`, { name: this.board.shown(`#${channel}`) }));
    await this.changed();
  }
}
