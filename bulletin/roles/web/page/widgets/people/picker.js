// @ts-check
// A field in which people are chosen, by typing or by pasting a list. It is an ARIA combobox, with a button for each chosen person.

import { CLOSE, arrange, element, icon } from '../../basics/dom.js';
import { displayName } from '../../model/names/directory.js';
import { PeopleFinder } from '../../model/names/finder.js';
import { SEPARATOR } from '../../model/names/pasted-list.js';
import { avatar } from './avatar.js';
import { say } from './sentences.js';

const SUGGESTED = 30;
const PROBLEMS_SHOWN = 50;

/**
 * @typedef {object} Options
 * @property {string} id The input's.
 * @property {string} label
 * @property {(user: string) => boolean} skips Whether somebody needs no choosing, like a member. A pasted list may name them all the same.
 * @property {(count: number) => boolean} needsPassword Whether people need one if so many are chosen.
 * @property {boolean} [browses] Whether suggestions are always shown, and not only while a name is typed.
 * @property {() => void} [changed]
 */

export class PeoplePicker {
  /** @type {Set<string>} */
  #chosen = new Set();
  /** @type {Map<string, 'unknown' | 'partial' | 'ambiguous'>} The entries that name no single person. */
  #problems = new Map();
  /** @type {string[]} */
  #suggested = [];
  #selected = -1;
  /** @type {PeopleFinder | null} Built when it is needed. */
  #index = null;
  #chips = element('ul', { 'aria-label': say('chosen') });
  #list = element('ul', { role: 'listbox', 'aria-label': say('suggestions'), tabIndex: -1, hidden: true });
  #nobody = element('p', { className: 'muted nobody', role: 'status' });
  #report = element('div', { className: 'report', role: 'status' });

  /**
   * @param {import('../../state/store.js').Store} board
   * @param {Options} options
   */
  constructor(board, options) {
    this.board = board;
    this.options = options;
    const { id, label } = options;
    this.#list.id = `${id}-suggestions`;
    this.#report.id = `${id}-report`;
    /** @type {HTMLInputElement} */
    this.input = element('input', {
      id, role: 'combobox', dir: 'auto', autocomplete: 'off', autocapitalize: 'off', spellcheck: false, placeholder: say('hint'),
      'aria-label': label, 'aria-autocomplete': 'list', 'aria-expanded': false, 'aria-controls': this.#list.id, 'aria-describedby': this.#report.id,
    });
    const field = element('div', { className: 'chips', onclick: () => this.input.focus() }, this.#chips, this.input);
    /** @type {HTMLElement} */
    this.element = element('div', { className: `picker ${options.browses ? 'browses' : ''}` }, field, this.#list, this.#report, this.#nobody);
    this.input.oninput = () => (SEPARATOR.test(this.input.value) ? this.#take(this.input.value) : this.#suggest());
    this.input.onpaste = (event) => this.#paste(event);
    this.input.onkeydown = (event) => this.#key(event);
    this.input.onblur = () => options.browses || this.#offer([]);
    this.#chips.onkeydown = (/** @type {KeyboardEvent} */ event) => this.#chipKey(event);
    this.#list.onmousedown = (/** @type {Event} */ event) => event.preventDefault(); // the input keeps the focus
    board.onChange(({ event }) => {
      if (event === 'people') this.#index = null;
    });
  }

  /** Returns the chosen users, without those who lack a password that they need. */
  users() {
    return [...this.#chosen].filter((user) => !this.#isLeftOut(user));
  }

  clear() {
    this.#chosen.clear();
    this.#problems.clear();
    this.input.value = '';
    this.#show();
  }

  /** @param {string[]} users */
  remove(...users) {
    for (const user of users) this.#chosen.delete(user);
    this.#show();
  }

  /** Takes in what is typed, and returns whether the form can be sent. A name that had to be completed is shown first. */
  commit() {
    const typed = this.input.value;
    const fitting = this.#finder.resolve(typed)[0]?.users.length === 0 ? this.#offerable(typed) : [];
    if (fitting.length !== 1) return this.#take(typed);
    this.#choose(fitting[0]);
    return false;
  }

  /**
   * Chooses the people in a list, and returns whether each of its entries named one person.
   * @param {string} text
   */
  #take(text) {
    const entries = this.#finder.resolve(text);
    for (const { entry, users, isPartial } of entries) {
      if (users.length !== 1)
        this.#problems.set(entry, users.length ? 'ambiguous' : isPartial ? 'partial' : 'unknown');
      else if (!this.options.skips(users[0])) this.#chosen.add(users[0]);
    }
    this.input.value = '';
    this.#show();
    return entries.every(({ users }) => users.length === 1);
  }

  get #finder() {
    return (this.#index ??= new PeopleFinder([...this.board.profiles.values()].filter(({ removed }) => !removed)));
  }

  /** @param {string} user */
  #isLeftOut(user, count = this.#chosen.size) {
    return this.options.needsPassword(count) && !this.board.profiles.get(user)?.has_password;
  }

  /** @param {ClipboardEvent} event An input would turn the line breaks into blanks. */
  #paste(event) {
    const pasted = event.clipboardData?.getData('text/plain') ?? '';
    if (!SEPARATOR.test(pasted)) return;
    event.preventDefault();
    const { value, selectionStart, selectionEnd } = this.input;
    this.#take(value.slice(0, selectionStart ?? 0) + pasted + value.slice(selectionEnd ?? 0));
  }

  /** @param {KeyboardEvent} event */
  #key(event) {
    const { key } = event;
    const { value } = this.input;
    const count = this.#suggested.length;
    if (key === 'ArrowDown' && count) this.#select((this.#selected + 1) % count);
    else if (key === 'ArrowUp' && count) this.#select((this.#selected > 0 ? this.#selected : count) - 1);
    else if (key === 'Enter' && this.#selected >= 0) this.#choose(this.#suggested[this.#selected]);
    else if (key === 'Enter' && value.trim()) this.#take(value);
    else if (key === 'Escape' && value) this.#take('');
    else if (key === 'Backspace' && !value && !event.repeat) this.remove(...[...this.#chosen].slice(-1));
    else if (key === 'ArrowLeft' && !value) this.#chips.lastElementChild?.firstElementChild.focus();
    else return;
    event.preventDefault();
  }

  /** @param {KeyboardEvent} event The arrows lead through the chosen people, who may be too many for Tab. */
  #chipKey(event) {
    const chip = /** @type {HTMLElement} */ (event.target);
    const { previousElementSibling: before, nextElementSibling: after } = /** @type {HTMLElement} */ (chip.parentElement);
    if (event.key === 'ArrowLeft') before?.querySelector('button')?.focus();
    else if (event.key === 'ArrowRight') (after?.querySelector('button') ?? this.input).focus();
    else if (event.key === 'Backspace' || event.key === 'Delete') chip.click();
    else return;
    event.preventDefault();
  }

  /** @param {string} user */
  #choose(user) {
    this.#chosen.add(user);
    this.input.value = '';
    this.#show();
    this.input.focus();
  }

  /** @param {string} typed */
  #offerable(typed) {
    return this.#finder.complete(typed).filter((user) => !this.#chosen.has(user) && !this.options.skips(user));
  }

  #suggest() {
    const typed = this.input.value.trim();
    this.#offer(typed || this.options.browses ? this.#offerable(typed).slice(0, SUGGESTED) : []);
    this.#nobody.textContent = typed && !this.#suggested.length && this.options.browses ? say('nobody') : '';
    if (typed && this.#suggested.length) this.#select(0);
  }

  /** @param {string[]} users */
  #offer(users) {
    this.#suggested = users;
    this.#list.replaceChildren(...users.map((user, index) => {
      const notes = [this.#isLeftOut(user, this.#chosen.size + 1) && say('noPassword'), this.board.here.has(user) && say('here')];
      return element('li', { role: 'option', id: `${this.#list.id}-${index}`, 'data-user': user, onclick: () => this.#choose(user) },
        avatar(user),
        element('bdi', {}, displayName(user)),
        element('bdi', { className: 'muted' }, displayName(user) === user ? '' : user),
        element('small', { className: 'muted' }, notes.filter(Boolean).join(' · ')));
    }));
    this.#list.hidden = !users.length;
    this.input.setAttribute('aria-expanded', `${users.length > 0}`);
    this.#select(-1);
  }

  /** @param {number} index */
  #select(index) {
    this.#selected = index;
    const options = [...this.#list.children];
    options.forEach((option, each) => option.setAttribute('aria-selected', `${each === index}`));
    if (index < 0) return this.input.removeAttribute('aria-activedescendant');
    this.input.setAttribute('aria-activedescendant', options[index].id);
    options[index].scrollIntoView({ block: 'nearest' });
  }

  #show() {
    arrange(this.#chips, [...this.#chosen].map((key) => ({ key })), (/** @type {{key: string}} */ { key: user }) => {
      const name = displayName(user);
      const properties = { type: 'button', className: 'plain', tabIndex: -1, title: user, 'aria-label': say('remove', { name }), onclick: () => this.remove(user) };
      return element('li', {}, element('button', properties, element('bdi', {}, name), icon(CLOSE)));
    }, (/** @type {HTMLElement} */ chip, /** @type {{key: string}} */ { key }) => chip.classList.toggle('left-out', this.#isLeftOut(key)));
    this.#showReport();
    this.#suggest();
    this.input.parentElement?.scrollTo(0, this.input.parentElement.scrollHeight);
    this.options.changed?.();
  }

  #showReport() {
    const leftOut = [...this.#chosen].filter((user) => this.#isLeftOut(user)).map(displayName);
    /** @type {(items: unknown[]) => string[]} */
    const rest = ({ length }) => (length > PROBLEMS_SHOWN ? [` ${say('more', { count: length - PROBLEMS_SHOWN })}`] : []);
    const lines = /** @type {const} */ (['unknown', 'partial', 'ambiguous']).flatMap((kind) => {
      const entries = [...this.#problems].filter(([, problem]) => problem === kind).map(([entry]) => entry);
      const buttons = entries.slice(0, PROBLEMS_SHOWN).flatMap((entry) => [' ', this.#correction(entry)]);
      return entries.length ? [element('p', { className: kind }, say(kind), ...buttons, ...rest(entries))] : [];
    });
    if (leftOut.length) lines.push(element('p', { className: 'left-out' }, say('leftOut', { names: leftOut.slice(0, PROBLEMS_SHOWN).join(', ') }), ...rest(leftOut)));
    this.#report.replaceChildren(element('span', { className: 'spoken' }, say('count', { count: this.users().length })), ...lines);
  }

  /** @param {string} entry The button puts it back into the field. */
  #correction(entry) {
    const onclick = () => {
      this.#problems.delete(entry);
      this.input.value = entry.replaceAll(',', ''); // with a comma, the next key would end the entry
      this.input.focus();
      this.#show();
    };
    return element('button', { type: 'button', className: 'plain', dir: 'auto', 'aria-label': say('correct', { name: entry }), onclick }, entry);
  }
}
