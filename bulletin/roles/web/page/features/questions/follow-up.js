// @ts-check
// The composer's options in a thread: a note on anonymity, and what the reply does to the question's state.

import { element, find, patch } from '../../basics/dom.js';
import { BLANK, hasContent } from '../../state/writing/draft.js';
import { say } from './sentences.js';

/**
 * @typedef {import('../../state/writing/draft.js').Outcome} Outcome
 * @typedef {'staff' | 'open' | 'resolved'} Offer The staff get a checkbox. The asker of an open or a resolved
 *   question gets two send buttons.
 */

/** @param {string} text */
export const anonymityNote = (text) =>
  element('p', { className: 'anonymity muted', hidden: true }, text, ' ', element('b', {}, say('filesHelp')));

export class FollowUpOptions {
  #note = anonymityNote(say('staysAnonymous'));
  #keeps = element('input', { type: 'checkbox', id: 'keep-waiting' });
  #choice = element('label', { className: 'tick', hidden: true }, this.#keeps, say('keepWaiting'));
  #solved = element('button', { type: 'button', id: 'send-solved' }, say('solved'));
  #waiting = element('button', { type: 'button', id: 'send-waiting' }, say('needHelp'));
  #buttons = element('div',
    { id: 'send-as', role: 'group', 'aria-labelledby': 'send-as-label', hidden: true },
    element('span', { id: 'send-as-label', className: 'muted' }, say('sendAs')),
    element('div', { className: 'answers' }, this.#solved, this.#waiting));
  /** @type {Offer | undefined} */
  #offer;
  #draft = BLANK;

  /** @param {{choose: (outcome: Outcome) => void, submit: (outcome: Outcome) => void}} hooks */
  constructor({ choose, submit }) {
    this.#keeps.onchange = () => choose(this.#keeps.checked ? 'waiting' : '');
    this.#solved.onclick = () => submit('solved');
    this.#waiting.onclick = () => submit('waiting');
    // A press must not close a phone's keyboard, which would move the buttons.
    this.#buttons.onpointerdown = (/** @type {Event} */ event) => event.preventDefault();
    find('answering')?.before(element('div', { id: 'follow-up' }, this.#note, this.#choice));
    find('field')?.after(this.#buttons);
    // Above a phone's keyboard the column scrolls, and the browser keeps only the field in sight.
    const sizes = new ResizeObserver(() => {
      if (document.activeElement === find('text')) this.#buttons.scrollIntoView({ block: 'nearest' });
    });
    for (const each of [this.#buttons, find('conversation')]) sizes.observe(each);
  }

  /** @returns {Outcome} That of Enter. It never resolves, since the text may have become a follow-up. */
  get defaultOutcome() {
    return this.#offer === 'open' || this.#draft.outcome === 'waiting' ? 'waiting' : '';
  }

  /** @param {Offer} [offer] */
  offer(offer) {
    this.#offer = offer;
    const waits = this.defaultOutcome === 'waiting';
    patch(this.#buttons, { hidden: !offer || offer === 'staff' });
    // A :has() selector across the list would restyle all posts for each new one.
    find('prompt')?.classList.toggle('replaced', !this.#buttons.hidden && hasContent(this.#draft));
    patch(this.#choice, { hidden: offer ? offer !== 'staff' : !waits }); // a restored choice is always visible
    this.#keeps.checked = waits;
    this.#solved.classList.toggle('outlined', waits);
    this.#waiting.classList.toggle('outlined', !waits);
  }

  /**
   * @param {import('../../state/writing/draft.js').Draft} draft
   * @param {boolean} isReply
   */
  show(draft, isReply) {
    this.#draft = draft;
    patch(this.#note, { hidden: !(isReply && draft.audience === 'anonymous') });
    this.#buttons.classList.toggle('ready', hasContent(draft));
    this.offer(this.#offer);
  }
}
