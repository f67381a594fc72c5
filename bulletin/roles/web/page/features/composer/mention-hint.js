// @ts-check
// The note above the composer that tells a writer of mentions that have reached nobody, or will.

import { ignoreRefusal, insist, write } from '../../api/ask.js';
import { CLOSE, element, icon } from '../../basics/dom.js';
import { timesCalled } from '../../model/formatting/markup.js';
import { say } from '../inbox/sentences.js';
import { missedInChannel, missedInPrivate } from './reach.js';

export class MentionHint {
  #checks = 0;
  #warning = element('div', {}, element('p', {}, say('allWillBeDenied')));

  /**
   * @param {import('../../state/store.js').Store} board
   * @param {HTMLElement} region A live region.
   * @param {HTMLElement} field The composer's.
   */
  constructor(board, region, field) {
    this.board = board;
    this.region = region;
    const onclick = () => {
      this.clear();
      field.focus();
    };
    field.addEventListener('input', (event) => /** @type {InputEvent} */ (event).data === '@' && this.clear()); // suggestions take its place
    this.button = element('button', { type: 'button', className: 'plain icon', 'aria-label': say('dismiss'), onclick }, icon(CLOSE));
  }

  clear() {
    this.#checks += 1;
    this.region.replaceChildren();
  }

  /**
   * Warns of an @all that the user may not use, for as long as it is in the text that they are typing.
   * @param {string} text
   * @param {boolean} isAllDenied
   */
  preview(text, isAllDenied) {
    if (!isAllDenied || !timesCalled(text, '', this.board.people, true)) this.#warning.remove();
    else if (!this.#warning.isConnected) this.region.replaceChildren(this.#warning);
  }

  /**
   * Checks a text that the user has just posted or edited in the open conversation.
   * @param {string} name
   * @param {string} text
   */
  async check(name, text) {
    this.clear();
    if (!text.includes('@')) return;
    const { user, people } = this.board;
    const sentences = name[0] === '@' ? missedInPrivate(text, [user, name.slice(1)], people) : await this.#askBoard(name.slice(1), text);
    if (sentences.length) this.region.replaceChildren(element('div', {}, ...sentences.map((sentence) => element('p', {}, sentence))), this.button);
  }

  /**
   * @param {string} channel
   * @param {string} text
   */
  async #askBoard(channel, text) {
    const check = this.#checks;
    const report = await insist(() => write('check_mentions', { user: this.board.user, channel, text }), () => check === this.#checks).catch(ignoreRefusal);
    return report ? missedInChannel(report) : [];
  }
}
