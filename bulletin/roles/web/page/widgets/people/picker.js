// @ts-check
// A field in which people are chosen, by typing or by pasting a list. It is an ARIA combobox, with a button for each chosen person.

import { CLOSE, arrange, element, icon } from '../../basics/dom.js';
import { displayName } from '../../model/names/directory.js';
import { PeopleFinder } from '../../model/names/finder.js';
import { isEndedGuest } from '../../model/names/guests.js';
import { say as sayOfNames } from '../../model/names/sentences.js';
import { isGuest } from '../../model/names/teachers.js';
import { repair } from '../../model/pasting/repair.js';
import { ignoreFailure, readClassList } from '../../state/people-requests.js';
import { PeopleSearch } from '../../state/people-search.js';
import { orOfferReload } from '../lazy.js';
import { reason } from '../question.js';
import { avatar } from './avatar.js';
import { say } from './sentences.js';

const SEPARATOR = /[,;\t\r\n]/;
const SUGGESTED = 30;
const PROBLEMS_SHOWN = 50;

/**
 * @typedef {object} Options
 * @property {string} id The input's.
 * @property {string} label
 * @property {(user: string) => boolean} skips Whether somebody needs no choosing, like a member. A pasted list may name them all the same.
 * @property {(count: number) => boolean} needsPassword Whether people need one if so many are chosen.
 * @property {boolean} [browses] Whether suggestions are always shown, and not only while a name is typed.
 * @property {boolean} [onlyReachable] Whether it suggests only those to whom the user may write privately.
 * @property {() => void} [changed]
 * @property {boolean} [enrols] Whether the chosen people become ordinary members.
 * @property {() => Promise<string[]>} [fetchRemoved] Who was removed from where they will be added.
 * @property {Members} [members] With them, the report names the members whom a pasted table leaves out.
 *
 * @typedef {object} Members The people who are already where the chosen ones will be added.
 * @property {() => Promise<unknown>} loadAll
 * @property {(user: string) => Role | undefined} roleOf
 * @property {(users: string[]) => unknown} askToRemove
 */

export class PeoplePicker {
  /** @type {Set<string>} */
  #chosen = new Set();
  /** @type {Set<string>} Those who were chosen before the dialog opened, so that closing it loses nothing. */
  #saved = new Set();
  /** @type {Map<string, 'unknown' | 'partial' | 'ambiguous' | 'status'>} The entries that name no single person. */
  #problems = new Map();
  /** @type {string[]} */
  #suggested = [];
  #selected = -1;
  /** @type {PeopleFinder | null} Built when it is needed. */
  #index = null;
  #search;
  /** @type {Set<Promise<boolean>>} The lists that the servers are reading. */
  #reading = new Set();
  /** Why the last list could not be read. */
  #failure = '';
  /**
   * How the last table was read.
   * @type {Partial<Replies.ClassListRead>}
   */
  #table = {};
  /** @type {Set<string>} Those whom a table calls teachers or assistants. */
  #staff = new Set();
  /** @type {Set<string> | null} Fetched when the first person is chosen. */
  #removed = null;
  /**
   * The members who stay, as the report last showed them. `followMembers` redraws the report only if they
   * have changed, because a screen reader repeats it every time.
   */
  #shownStaying = '[]';
  /** @type {HTMLElement} Holds the question about a table's name columns, or its groups. */
  #question = element('div', { className: 'table-question' });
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
    this.#search = new PeopleSearch(board, SUGGESTED, () => this.#refresh(), options.onlyReachable);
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
    this.element = element('div', { className: `picker ${options.browses ? 'browses' : ''}` }, field, this.#list, this.#question, this.#report, this.#nobody);
    this.input.oninput = () => (SEPARATOR.test(this.input.value) ? this.#take(this.input.value) : this.#suggest());
    this.input.onpaste = (event) => this.#paste(event);
    this.input.onkeydown = (event) => this.#key(event);
    this.input.onblur = () => options.browses || this.#offer([]);
    this.#chips.onkeydown = (/** @type {KeyboardEvent} */ event) => this.#chipKey(event);
    this.#list.onmousedown = (/** @type {Event} */ event) => event.preventDefault(); // the input keeps the focus
    board.onChange(({ event }) => {
      if (['people', 'names', 'erased', 'post'].includes(event)) this.#index = null;
      if (event === 'present') this.#showNotes();
    });
  }

  /** Returns the chosen users, without ended guests and those who lack a password that they need. */
  users() {
    return [...this.#chosen].filter((user) => !this.#isLeftOut(user));
  }

  /** @param {string[]} [saved] The people of a stored list, who start as chosen. */
  clear(saved = []) {
    this.#chosen = new Set(saved);
    this.#saved = new Set(saved);
    this.#problems.clear();
    this.#staff.clear();
    this.#table = {};
    this.#question.replaceChildren();
    this.#reading = new Set();
    this.#failure = '';
    this.#search.update(null);
    this.input.value = '';
    this.#show();
  }

  /** @param {string[]} users */
  remove(...users) {
    for (const user of users) this.#chosen.delete(user);
    // Once a form has sent everybody, unticking a group would not take its people out again.
    if (users.length && !this.#chosen.size) this.#question.replaceChildren();
    this.#show();
  }

  /** Call it when the members may have changed. */
  followMembers() {
    if (this.#shownStaying !== JSON.stringify(this.#inactiveRows().staying)) this.#showReport();
  }

  /** Takes in what is typed, and returns whether the form can be sent. A name that had to be completed is shown first. */
  async commit() {
    const reading = this.#reading;
    const earlier = [...reading];
    await this.#search.pending;
    if (reading !== this.#reading) return false;
    const typed = this.input.value;
    const fitting = this.#search.isExhaustive ? this.#offerable(typed) : [];
    const last = this.#take(typed, fitting.length === 1 ? fitting[0] : undefined);
    return (await Promise.all([...earlier, last])).every(Boolean);
  }

  /**
   * Chooses the people in a list, and returns whether each of its entries named one person.
   * @param {string} text
   * @param {string} [completion] Who is chosen if the text is nobody's whole name.
   * @param {string[]} [nameColumns]
   */
  async #take(text, completion, nameColumns) {
    const reading = this.#reading;
    const done = text.trim() ? this.#read(text, completion, nameColumns) : Promise.resolve(true);
    reading.add(done);
    this.input.value = this.#failure = '';
    this.#show();
    const isClear = await done;
    reading.delete(done);
    this.#show();
    return isClear;
  }

  /**
   * @param {string} text
   * @param {string} [completion]
   * @param {string[]} [nameColumns]
   */
  async #read(text, completion, nameColumns) {
    const reading = this.#reading;
    try {
      const table = await readClassList(this.board, text, nameColumns);
      const asking = table.name_columns && await orOfferReload(import('./name-columns.js'));
      const sorting = table.groups && await orOfferReload(import('./groups.js'));
      if (table.left_out) await this.options.members?.loadAll();
      if (reading !== this.#reading) return false; // the picker may be another channel's by now
      if (table.name_columns) {
        const answer = (/** @type {string[]} */ headings) => {
          this.input.focus();
          this.#take(text, undefined, headings);
        };
        this.#question.replaceChildren(asking?.nameColumnsQuestion(table.name_columns, answer) ?? '');
        this.#table = {};
        return false;
      }
      const groups = sorting && new sorting.GroupChooser((before, after) => this.#regroup(before, after));
      const ignored = table.ignored?.filter((each) => !table.groups?.some(({ heading }) => heading === each));
      if (table.used || table.groups) {
        this.#table = { ...table, ignored: ignored?.length ? ignored : undefined };
        this.#question.replaceChildren(groups?.element ?? '');
      }
      const entries = groups?.show(table) ?? table.entries;
      this.#add(entries, completion);
      // The user must see the groups before the form is sent.
      return !table.groups && entries.every(({ users }) => users.length === 1);
    } catch (error) {
      if (reading !== this.#reading) return false;
      this.#failure = reason(error);
      if (!SEPARATOR.test(text)) this.input.value ||= text;
      return false;
    }
  }

  /**
   * @param {Replies.ClassListEntry[]} entries
   * @param {string} [completion]
   */
  #add(entries, completion) {
    for (const { entry, users, partial, status, role } of entries) {
      const [user = completion, rival] = users;
      if (role && user && !rival) this.#staff.add(user);
      if (status) this.#problems.set(entry, 'status');
      else if (rival || !user) this.#problems.set(entry, rival ? 'ambiguous' : partial ? 'partial' : 'unknown');
      else if (!this.options.skips(user)) this.#chosen.add(user);
    }
  }

  /**
   * Follows a change of the ticked rows. What the user did with the other rows stays.
   * @param {Replies.ClassListEntry[]} before
   * @param {Replies.ClassListEntry[]} after
   */
  #regroup(before, after) {
    const [earlier, ticked] = [new Set(before), new Set(after)];
    const staying = new Set(after.flatMap(({ users }) => (users.length === 1 ? users : [])));
    for (const { entry, users } of before.filter((row) => !ticked.has(row))) {
      if (users.length !== 1) this.#problems.delete(entry);
      else if (!staying.has(users[0])) this.#chosen.delete(users[0]);
    }
    this.#add(after.filter((row) => !earlier.has(row)));
    this.#show();
  }

  get #finder() {
    return (this.#index ??= new PeopleFinder([...this.board.profiles.values()].filter(({ removed }) => !removed)));
  }

  /** @param {string} user */
  #isLeftOut(user, count = this.#chosen.size) {
    return isEndedGuest(user) || (this.options.needsPassword(count) && !this.board.profiles.get(user)?.has_password);
  }

  /** @param {ClipboardEvent} event An input would turn the line breaks into blanks. */
  #paste(event) {
    const pasted = event.clipboardData?.getData('text/plain') ?? '';
    if (!SEPARATOR.test(pasted)) return;
    event.preventDefault();
    const { value, selectionStart, selectionEnd } = this.input;
    this.#take(value.slice(0, selectionStart ?? 0) + repair(pasted) + value.slice(selectionEnd ?? 0));
  }

  /** @param {KeyboardEvent} event */
  #key(event) {
    const { key } = event;
    const { value } = this.input;
    const count = this.#suggested.length;
    if (key === 'ArrowDown' && count) this.#select((this.#selected + 1) % count);
    else if (key === 'ArrowUp' && count) this.#select((this.#selected > 0 ? this.#selected : count) - 1);
    else if (key === 'Enter' && (this.#selected >= 0 || value.trim())) this.#enter();
    else if (key === 'Escape' && value) this.#take('');
    else if (key === 'Backspace' && !value && !event.repeat) this.remove(...[...this.#chosen].slice(-1));
    else if (key === 'ArrowLeft' && !value) this.#chips.lastElementChild?.firstElementChild.focus();
    else return;
    event.preventDefault();
  }

  async #enter() {
    const { value } = this.input;
    // The servers may know somebody who fits better than the first suggestion.
    if (value.trim() && this.#selected <= 0 && this.#search.pending) await this.#search.pending;
    if (this.input.value !== value) return;
    if (this.#selected >= 0) this.#choose(this.#suggested[this.#selected]);
    else this.#take(value);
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
    return this.#finder
      .complete(typed, this.#search.found)
      .filter((user) => !this.#search.isFiltered || this.#search.found.includes(user))
      .filter((user) => !this.#chosen.has(user) && !this.options.skips(user) && !isEndedGuest(user));
  }

  #suggest() {
    const typed = this.input.value.trim();
    this.#search.update(typed.replace(/^@/, '') || (this.#search.isFiltered ? '' : null));
    const users = typed || this.options.browses ? this.#offerable(typed) : [];
    if (!typed) users.sort((a, b) => Number(isGuest(a)) - Number(isGuest(b))); // a course outnumbers its lab
    this.#offer(users.slice(0, SUGGESTED));
    const isEmpty = typed && !this.#suggested.length && this.options.browses;
    const nobody = this.#search.isFiltered ? 'nobodyReachable' : 'nobody';
    this.#nobody.textContent = isEmpty ? say(this.#search.gap ?? nobody) : '';
    if (typed && this.#suggested.length) this.#select(0);
  }

  /** Takes in the servers' matches. A suggestion that the user has moved to stays selected. */
  #refresh() {
    if (!this.options.browses && document.activeElement !== this.input) return;
    const chosen = this.#selected > 0 && this.#suggested[this.#selected];
    this.#suggest();
    if (chosen) this.#select(this.#suggested.indexOf(chosen));
  }

  #showNotes() {
    if (!this.element.closest('dialog[open]')) return;
    this.#suggested.forEach((user, index) => {
      const isLeftOut = this.#isLeftOut(user, this.#chosen.size + 1);
      const notes = [isLeftOut && say('noPassword'), this.board.isHere(user) && say('here')];
      this.#list.children[index].lastChild.textContent = notes.filter(Boolean).join(' · ');
    });
  }

  /** @param {string[]} users */
  #offer(users) {
    this.#suggested = users;
    const rows = users.map((user) => ({ user, key: `${user} ${displayName(user)} ${isGuest(user)}` }));
    arrange(this.#list, rows, (/** @type {{user: string}} */ { user }) =>
      element('li', { role: 'option', 'data-user': user, onclick: () => this.#choose(user) },
        avatar(user),
        element('bdi', {}, displayName(user)),
        element('bdi', { className: 'muted' },
          [displayName(user) !== user && user, isGuest(user) && sayOfNames('guest')].filter(Boolean).join(' · ')),
        element('small', { className: 'muted' })));
    [...this.#list.children].forEach((option, index) => (option.id = `${this.#list.id}-${index}`));
    this.#showNotes();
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
    }, (/** @type {HTMLElement} */ chip, /** @type {{key: string}} */ { key }) => {
      chip.classList.toggle('left-out', this.#isLeftOut(key));
      chip.classList.toggle('saved', this.#saved.has(key));
    });
    this.#loadRemoved().catch(ignoreFailure);
    this.#showReport();
    this.#suggest();
    this.input.parentElement?.scrollTo(0, this.input.parentElement.scrollHeight);
    this.options.changed?.();
  }

  async #loadRemoved() {
    if (!this.#chosen.size) this.#removed = null;
    if (!this.#chosen.size || this.#removed || !this.options.fetchRemoved) return;
    const removed = (this.#removed = new Set());
    for (const user of await this.options.fetchRemoved()) removed.add(user);
    if (this.users().some((user) => removed.has(user))) this.#showReport();
  }

  /**
   * A pasted table may mark people as inactive, and then their rows are left out. This divides those rows
   * into `staying`, for people who are members already and remain so, and `inactive`, for the others.
   */
  #inactiveRows() {
    const { entries = [], left_out: leftOut = [] } = this.#table;
    const rows = leftOut.filter((row) => !row.groups);
    // Somebody who has changed classes may have an active row too.
    const active = new Set([...entries, ...leftOut.filter((row) => row.groups)].flatMap(({ users }) => users));
    const isMember = (/** @type {Replies.ClassListEntry} */ { users }) =>
      users.length === 1 && Boolean(this.options.members?.roleOf(users[0]));
    return {
      staying: rows.filter((row) => isMember(row) && !active.has(row.users[0])),
      inactive: rows.filter((row) => !isMember(row)),
    };
  }

  /**
   * Offers to remove the ordinary members in these rows. Staff are left out: they are removed one by one, in
   * the list of members.
   * @param {Replies.ClassListEntry[]} rows
   */
  #removalOffer(rows) {
    const { members } = this.options;
    const users = [...new Set(rows.map((row) => row.users[0]))].filter((user) => members?.roleOf(user) === 'membro');
    const onclick = () => {
      this.input.focus(); // the question returns the focus there, since this button will be gone
      members?.askToRemove(users);
    };
    const properties = { type: 'button', className: 'plain remove-staying', 'aria-haspopup': 'dialog', onclick };
    return users.length ? [' ', element('button', properties, say('removeStaying'))] : [];
  }

  #showReport() {
    const ended = [...this.#chosen].filter(isEndedGuest).map(displayName);
    const leftOut = [...this.#chosen].filter((user) => this.#isLeftOut(user) && !isEndedGuest(user)).map(displayName);
    /** @type {(items: unknown[]) => string[]} */
    const rest = ({ length }) => (length > PROBLEMS_SHOWN ? [` ${say('more', { count: length - PROBLEMS_SHOWN })}`] : []);
    const lines = /** @type {const} */ (['unknown', 'partial', 'ambiguous', 'status']).flatMap((kind) => {
      const entries = [...this.#problems].filter(([, problem]) => problem === kind).map(([entry]) => entry);
      const buttons = entries.slice(0, PROBLEMS_SHOWN).flatMap((entry) => [' ', this.#correction(entry)]);
      return entries.length ? [element('p', { className: kind }, say(kind), ...buttons, ...rest(entries))] : [];
    });
    for (const [sentence, names] of /** @type {const} */ ([['leftOut', leftOut], ['ended', ended]])) {
      if (names.length) lines.push(element('p', { className: 'left-out' }, say(sentence, { names: names.slice(0, PROBLEMS_SHOWN).join(', ') }), ...rest(names)));
    }
    for (const [kind, among] of /** @type {const} */ ([['returning', this.#removed], ['staff', this.options.enrols ? this.#staff : null]])) {
      const names = this.users().filter((user) => among?.has(user)).map(displayName).join(', ');
      if (names) lines.push(element('p', { className: kind }, say(kind, { names })));
    }
    const { inactive, staying } = this.#inactiveRows();
    this.#shownStaying = JSON.stringify(staying);
    for (const [kind, rows] of /** @type {const} */ ([['inactive', inactive], ['staying', staying]])) {
      const names = rows.slice(0, PROBLEMS_SHOWN).map((row) => `${row.entry} (${row.status})`).join('; ');
      if (names) lines.push(element('p', { className: kind }, say(kind, { names }), ...rest(rows), ...(rows === staying ? this.#removalOffer(rows) : [])));
    }
    const columns = /** @type {const} */ (['used', 'guessed', 'ignored'])
      .flatMap((use) => (this.#table[use] ? [say(use, { headings: this.#table[use].join(', ') })] : []));
    if (columns.length) {
      lines.unshift(element('div', { className: 'columns-read muted' }, columns.join(' ')));
    }
    if (this.#failure) lines.push(element('p', { className: 'failure' }, this.#failure));
    this.element.setAttribute('aria-busy', `${this.#reading.size > 0}`);
    this.#report.replaceChildren(element('span', { className: 'spoken' }, say('count', { count: this.users().length })), ...lines);
  }

  /** @param {string} entry The button puts it back into the field. */
  #correction(entry) {
    const onclick = () => {
      this.#problems.delete(entry);
      this.input.value = entry.replace(/[ ]\(status: .*/, '').replaceAll(',', ''); // with a comma, the next key would end the entry
      this.input.focus();
      this.#show();
    };
    return element('button', { type: 'button', className: 'plain', dir: 'auto', 'aria-label': say('correct', { name: entry }), onclick }, entry);
  }
}
