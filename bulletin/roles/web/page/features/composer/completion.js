// @ts-check
// The list of suggestions above the composer's text field.

import { element } from '../../basics/dom.js';
import { replaceRange } from '../../basics/editing.js';
import { isProgram } from '../../model/formatting/markup.js';
import { PeopleSearch } from '../../state/people-search.js';
import { EMOJI, loadRows } from '../../widgets/emoji/table.js';
import { avatar } from '../../widgets/people/avatar.js';
import { closedShortCode, expandShortCodes, mayHaveShortCodes, suggest } from './suggestions.js';

/** @typedef {import('./suggestions.js').Suggestion} Suggestion */

const FOUND_PEOPLE = 12;
const EMOJI_WAIT_MS = 3000; // after this, a post is sent with its short codes as typed

export class Completion {
  /** @type {Suggestion[]} */
  #suggestions = [];
  #typed = '';
  #selected = 0;
  #search;
  /** @type {Promise<unknown> | null} Set while short codes in the field wait for the emoji table. */
  pending = null;

  /**
   * @param {HTMLTextAreaElement} field
   * @param {HTMLElement} list
   * @param {import('../../state/store.js').Store} board
   * @param {import('./suggestions.js').Sources} sources
   * @param {() => void} changed Called after a suggestion has changed the field's text.
   */
  constructor(field, list, board, sources, changed) {
    this.#search = new PeopleSearch(board, FOUND_PEOPLE, () => this.#addFound());
    this.field = field;
    this.list = list;
    this.sources = sources;
    this.changed = changed;
    field.addEventListener('blur', () => this.#close());
    field.addEventListener('click', () => this.update());
    field.addEventListener('input', (event) => this.#onInput(/** @type {InputEvent} */ (event)));
  }

  /** @param {InputEvent} event */
  #onInput({ data, inputType }) {
    const closed = data?.endsWith(':') && closedShortCode(this.#before());
    if (closed) this.#replace(closed.typed, closed.emoji);
    if (inputType === 'insertFromPaste') this.#expandAll();
    const hasCodes = !EMOJI.size && mayHaveShortCodes(this.field.value);
    if (EMOJI.size || !(hasCodes || /(?:^|[\s(]):\S{0,60}$/.test(this.#before()))) return;
    const loaded = loadRows().then((rows) => {
      this.#expandAll();
      if (rows && document.activeElement === this.field) this.update();
    });
    if (!hasCodes || this.pending) return;
    const expired = new Promise((resolve) => setTimeout(resolve, EMOJI_WAIT_MS));
    this.pending = Promise.race([loaded, expired]).then(() => (this.pending = null));
  }

  /** Expands the short codes that were pasted, or typed before the emoji table arrived. */
  #expandAll() {
    const { field } = this;
    const expanded = expandShortCodes(field.value);
    if (expanded === field.value || isProgram(field.value)) return;
    const cursor = expandShortCodes(this.#before()).length;
    replaceRange(field, expanded, 0, field.value.length);
    field.setSelectionRange(cursor, cursor);
    this.changed();
  }

  /** Offers what fits the text before the cursor. */
  update() {
    const { typed, suggestions } = this.#suggest();
    this.#typed = typed;
    const name = /^[@＠]/.test(typed) ? typed.slice(1) : null;
    this.#search.update(name, this.sources.channel?.() || undefined);
    this.#show(suggestions);
  }

  #suggest = () => suggest(this.#before(), { ...this.sources, best: this.#search.found });

  /** Takes in the servers' matches. A suggestion that the user has moved to stays selected. */
  #addFound() {
    const { typed, suggestions } = this.#suggest();
    if (typed !== this.#typed || JSON.stringify(suggestions) === JSON.stringify(this.#suggestions)) return;
    const chosen = this.#selected ? this.#suggestions[this.#selected].text : suggestions[0]?.text;
    const index = suggestions.findIndex(({ text }) => text === chosen);
    if (this.#selected && index < 0) return;
    this.#show(suggestions);
    this.#select(index);
  }

  #close() {
    this.#search.update(null);
    this.#show([]);
  }

  /**
   * Handles a key of the field, and returns whether it was meant for the list.
   * @param {KeyboardEvent} event
   */
  press({ key, shiftKey, ctrlKey, metaKey, altKey }) {
    const chosen = this.#suggestions[this.#selected];
    if (!chosen || shiftKey || ctrlKey || metaKey || altKey) return false;
    if (!this.#before().endsWith(this.#typed)) {
      this.#close(); // the cursor has moved away
      return false;
    }
    if (key === 'Tab' || (key === 'Enter' && chosen.text.toLowerCase() !== this.#typed.toLowerCase())) this.#choose(chosen);
    else if (key === 'ArrowDown') this.#select(this.#selected + 1);
    else if (key === 'ArrowUp') this.#select(this.#selected - 1);
    else if (key === 'Escape') this.#close();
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
      const { user, sign, label, detail, about } = suggestion;
      return element('li', { role: 'option', id: `name-${index}`, onclick: () => this.#choose(suggestion) },
        user ? avatar(user) : element('span', { className: 'sign', 'aria-hidden': 'true' }, sign),
        element('bdi', {}, label),
        ...(detail ? [element('bdi', { className: 'muted' }, detail)] : []),
        ...(about ? [element('small', { className: 'muted' }, element('bdi', {}, about))] : []));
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
