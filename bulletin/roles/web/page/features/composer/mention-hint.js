// @ts-check
// The note above the composer. It tells the writer if a mention has reached nobody or will reach nobody, and
// if a mentioned person is away.

import { ignoreRefusal, insist, write } from '../../api/ask.js';
import { CLOSE, element, icon } from '../../basics/dom.js';
import { timesCalled } from '../../model/formatting/markup.js';
import { displayName } from '../../model/names/directory.js';
import { hasProfiles } from '../../model/names/profiles.js';
import { findPeople, ignoreFailure } from '../../state/people-requests.js';
import { say } from '../inbox/sentences.js';
import { afterWrongSigns, meantBy, stemsOf, withFullName } from './near-mentions.js';
import { missedInChannel, missedInPrivate } from './reach.js';

const OFFERS_MAX = 4;

export class MentionHint {
  #checks = 0;
  #warning = element('div');
  #previewAgain = () => {};
  /** @type {import('./absences.js').Absences | null | undefined} Null while its script loads. */
  #absences;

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
    field.addEventListener('input', (event) => /[@＠]/.test(/** @type {InputEvent} */ (event).data ?? '') && this.clear()); // suggestions take its place
    this.button = element('button', { type: 'button', className: 'plain icon', 'aria-label': say('dismiss'), onclick }, icon(CLOSE));
  }

  clear() {
    this.#checks += 1;
    this.region.replaceChildren();
  }

  /**
   * Warns of an @all that the user may not use, and of absent people, while the text that they are typing has them.
   * @param {string} text
   * @param {boolean} isAllDenied
   */
  preview(text, isAllDenied) {
    const { board } = this;
    this.#previewAgain = () => this.preview(text, isAllDenied);
    if (this.#absences === undefined && text.includes('@') && hasProfiles(board)) {
      this.#absences = null;
      import('./absences.js').then(({ Absences }) => {
        this.#absences = new Absences(board);
        this.#previewAgain();
      }, console.warn);
    }
    const lines = this.#absences?.sentencesFor(text) ?? [];
    if (isAllDenied && timesCalled(text, '', board.people, true)) lines.unshift(say('allWillBeDenied'));
    // A screen reader repeats whatever is drawn again.
    if (this.#warning.textContent !== lines.join('')) this.#warning.replaceChildren(...lines.map((line) => element('p', {}, line)));
    if (!lines.length) this.#warning.remove();
    else if (!this.#warning.isConnected) this.region.replaceChildren(this.#warning);
  }

  /**
   * Checks a text that the user has just posted or edited in the open conversation.
   * @param {string} name
   * @param {string} text
   * @param {(correct: (text: string) => string) => void} [edit] Edits that post.
   */
  async check(name, text, edit) {
    this.clear();
    if (!/[@＠]/.test(text)) return;
    const { user, people } = this.board;
    const check = this.#checks;
    const ask = () => write('check_mentions', { user, channel: name.slice(1), text });
    const report = name[0] === '#' && (await insist(ask, () => check === this.#checks).catch(ignoreRefusal));
    const unknown = report ? report.unknown : [];
    // A wide sign also means "at", as in 会議＠渋谷, so it gets a hint only if somebody fits.
    const words = [...new Set([...unknown, ...(report ? afterWrongSigns(text) : [])])].slice(0, OFFERS_MAX);
    if (!this.board.directory.isComplete) {
      await (name[0] === '@' ? findPeople(this.board, { mentioned_in: text }).catch(ignoreFailure)
        : Promise.all(words.map((word) => this.#loadMatches(word, name.slice(1)))));
    }
    if (check !== this.#checks) return;
    const offers = words.map((word) => (edit ? this.#offer(name, word, edit) : null));
    const sentences = name[0] === '@' ? missedInPrivate(text, [user, name.slice(1)], people)
      : report ? missedInChannel({ ...report, unknown: unknown.filter((_, index) => !offers[index]) }) : [];
    const lines = [...offers.filter(Boolean), ...sentences.map((sentence) => element('p', {}, sentence))];
    if (lines.length) this.region.replaceChildren(element('div', {}, ...lines), this.button);
  }

  /**
   * Caches the people whom a word may mean. Once a stem's matches are complete, so are a longer one's.
   * @param {string} word
   * @param {string} channel
   */
  async #loadMatches(word, channel) {
    for (const matching of stemsOf(word)) {
      if (!(await findPeople(this.board, { matching, channel }).catch(ignoreFailure))?.more) return;
    }
  }

  /**
   * Returns a line with the people whom an unknown name may mean, or null if there are none.
   * @param {string} conversation
   * @param {string} word
   * @param {(correct: (text: string) => string) => void} edit
   */
  #offer(conversation, word, edit) {
    const { stem, users } = meantBy(word, this.board.othersIn(conversation));
    const buttons = users.slice(0, OFFERS_MAX).map((user) => {
      const onclick = () => {
        edit((text) => withFullName(text, word, user, stem));
        this.button.click();
      };
      return element('button', { type: 'button', className: 'plain offer', dir: 'auto', onclick },
        `@${displayName(user)}`);
    });
    return users.length ? element('p', {}, say('didYouMean', { name: `@${word}` }), ...buttons) : null;
  }
}
