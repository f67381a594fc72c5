// @ts-check
// The list of suggestions above the composer's text field.

import { element } from '../../basics/dom.js';
import { avatar } from '../../widgets/people/avatar.js';
import { closedShortCode, suggest } from './suggestions.js';

/** @typedef {import('./suggestions.js').Suggestion} Suggestion */

export class Completion {
  /** @type {Suggestion[]} */
  #suggestions = [];
  #typed = '';
  #selected = 0;

  /**
   * @param {HTMLTextAreaElement} field
   * @param {HTMLElement} list
   * @param {import('./suggestions.js').Sources} sources
   * @param {() => void} changed Called after a suggestion has changed the field's text.
   */
  constructor(field, list, sources, changed) {
    this.field = field;
    this.list = list;
    this.sources = sources;
    this.changed = changed;
    field.addEventListener('blur', () => this.#show([]));
    field.addEventListener('click', () => this.update());
    field.addEventListener('input', (event) => {
      const closed = /** @type {InputEvent} */ (event).data?.endsWith(':') && closedShortCode(this.#before());
      if (closed) this.#replace(closed.typed, closed.emoji);
    });
  }

  /** Offers what fits the text before the cursor. */
  update() {
    const { typed, suggestions } = suggest(this.#before(), this.sources);
    this.#typed = typed;
    this.#show(suggestions);
  }

  /**
   * Handles a key of the field, and returns whether it was meant for the list.
   * @param {KeyboardEvent} event
   */
  press({ key, shiftKey, ctrlKey, metaKey, altKey }) {
    const chosen = this.#suggestions[this.#selected];
    if (!chosen || shiftKey || ctrlKey || metaKey || altKey) return false;
    if (!this.#before().endsWith(this.#typed)) {
      this.#show([]); // the cursor has moved away
      return false;
    }
    if (key === 'Tab' || (key === 'Enter' && chosen.text.toLowerCase() !== this.#typed.toLowerCase())) this.#choose(chosen);
    else if (key === 'ArrowDown') this.#select(this.#selected + 1);
    else if (key === 'ArrowUp') this.#select(this.#selected - 1);
    else if (key === 'Escape') this.#show([]);
    else return false;
    return true;
  }

  /** @param {string} text Inserts it at the cursor. */
  insert(text) {
    this.#replace('', text);
  }

  #before() {
    return this.field.value.slice(0, this.field.selectionStart);
  }

  /** @param {Suggestion} suggestion */
  #choose({ text }) {
    this.#replace(this.#typed, `${text} `);
  }

  /**
   * @param {string} typed
   * @param {string} text
   */
  #replace(typed, text) {
    const end = this.field.selectionStart;
    this.field.focus();
    this.field.setSelectionRange(end - typed.length, end);
    // Only execCommand() keeps the undo history. Browsers refuse it while another command runs.
    if (!document.execCommand('insertText', false, text)) this.field.setRangeText(text, end - typed.length, end, 'end');
    this.changed();
  }

  /** @param {Suggestion[]} suggestions */
  #show(suggestions) {
    this.#suggestions = suggestions;
    this.list.replaceChildren(...suggestions.map((suggestion, index) => {
      const { user, sign, label, detail } = suggestion;
      return element('li', { role: 'option', id: `name-${index}`, onclick: () => this.#choose(suggestion) },
        user ? avatar(user) : element('span', { className: 'sign', 'aria-hidden': 'true' }, sign),
        element('bdi', {}, label),
        ...(detail ? [element('bdi', { className: 'muted' }, detail)] : []));
    }));
    this.list.hidden = !suggestions.length;
    this.#select(0);
  }

  /** @param {number} index It wraps around at both ends. */
  #select(index) {
    const items = [...this.list.children];
    this.#selected = items.length ? (index + items.length) % items.length : 0;
    items.forEach((item, each) => item.setAttribute('aria-selected', `${each === this.#selected}`));
    items[this.#selected]?.scrollIntoView({ block: 'nearest' });
    if (items.length) this.field.setAttribute('aria-activedescendant', items[this.#selected].id);
    else this.field.removeAttribute('aria-activedescendant');
  }
}
