// @ts-check
// A list of spaces with a filter, in which an administrator ticks some for an action.

import { arrange, element } from '../../basics/dom.js';
import { collator } from '../../basics/locale.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { filterClasses, searchText } from '../../model/class-filter.js';
import { displayName, loadNames } from '../../model/names/directory.js';
import { hasClasses } from '../../model/names/teachers.js';
import { fetchSpaces, titleOf } from '../../state/space-requests.js';
import { say } from './sentences.js';

/**
 * @typedef {import('../admin/dialog.js').AdminDialog} Admin
 * @typedef {typeof GROUPS[number]} Group
 *
 * @typedef {object} Action
 * @property {string} id
 * @property {string} label
 * @property {() => unknown} run
 * @property {(group: Group) => boolean} isOffered
 * @property {boolean} [allowsNone] Whether it works without a ticked row.
 * @property {boolean} [isDestructive]
 */

const ROWS_AT_ONCE = 50;
const GROUPS = /** @type {const} */ (['active', 'needy', 'unapproved', 'archived']);

/** @type {(text: string, tone?: string) => HTMLElement} */
const badge = (text, tone = '') => element('span', { className: `badge ${tone}` }, text);

export class ClassList {
  /** @type {Replies.Space[]} */
  spaces = [];
  /** @type {Set<string>} A tick outlasts a change of the search, but not of the group. */
  #ticked = new Set();
  /**
   * By space. Folding thousands of titles would slow each keystroke.
   * @type {Map<string, ReturnType<typeof searchText>>}
   */
  #searchTexts = new Map();
  #limit = ROWS_AT_ONCE;
  #search = element('input', {
    id: 'class-search', type: 'search', dir: 'auto', autocomplete: 'off',
    placeholder: say('filter'), 'aria-label': say('filter'),
  });
  #group = element('select', { id: 'class-group', 'aria-label': say('show') },
    ...GROUPS.map((value) => element('option', { value })));
  #help = element('small', { className: 'muted' }, say('unapprovedHelp'));
  #all = element('input', { type: 'checkbox', id: 'tick-all' });
  #count = element('span', { 'aria-live': 'polite' });
  #rows = element('ul', { id: 'class-rows' });
  #more = element('button', { type: 'button', id: 'more-classes', className: 'plain older' }, say('more'));
  #tickedCount = element('span', { className: 'muted' });
  status = element('p', { id: 'class-status', role: 'status' });

  /**
   * @param {Admin} admin
   * @param {Action[]} actions
   * @param {object} options
   * @param {Group} [options.firstGroup] The group that is shown at first.
   * @param {string} [options.member] Lists only this person's spaces, with their role.
   * @param {(space: Replies.Space) => boolean} [options.only] Lists only such classes, and no other group.
   */
  constructor(admin, actions, options = {}) {
    this.admin = admin;
    this.options = options;
    this.buttons = new Map(actions.map((action) => [action, element('button', {
      type: 'button', id: action.id, className: action.isDestructive ? 'danger' : '', onclick: action.run,
    }, action.label)]));
    this.#group.value = options.firstGroup ?? 'active';
    this.#group.hidden = Boolean(options.only);
    this.element = element('div', { className: 'class-list', hidden: true },
      element('div', { className: 'controls' }, this.#search, this.#group), this.#help,
      element('label', { className: 'tick' }, this.#all, this.#count), this.#rows, this.#more,
      element('div', { className: 'controls bar' },
        this.status, this.#tickedCount, ...this.buttons.values()));
    this.#search.oninput = () => this.#showFirst(ROWS_AT_ONCE);
    this.#group.onchange = () => {
      this.#ticked.clear();
      this.status.textContent = '';
      this.#showFirst(ROWS_AT_ONCE);
    };
    this.#all.onchange = () => this.#tick(this.#matching().map(({ name }) => name), this.#all.checked);
    this.#more.onclick = () => {
      const listed = this.#limit;
      this.#showFirst(listed + ROWS_AT_ONCE);
      this.#rows.children[listed]?.querySelector('input').focus();
    };
  }

  /** The ticked spaces, without those that have left the shown group since. */
  get chosen() {
    return this.#inGroup(this.#group.value).filter(({ name }) => this.#ticked.has(name));
  }

  /** @param {string} name The list shows the change when it is next loaded. */
  untick(name) {
    this.#ticked.delete(name);
  }

  async load() {
    const { member, only = () => true } = this.options;
    const spaces = await fetchSpaces(this.admin.user, { all: true, member });
    await loadNames([...new Set(spaces.flatMap((space) => space.teachers ?? []))]);
    const urgency = (/** @type {Replies.Space} */ space) => Number(space.lacks_teacher && !space.archived);
    this.spaces = spaces.filter(only)
      .sort((a, b) => urgency(b) - urgency(a) || collator.compare(a.title || a.name, b.title || b.name));
    this.#searchTexts = new Map(spaces.map(({ name, title, teachers = [] }) =>
      [name, searchText([name, title ?? '', ...teachers.map(displayName)])]));
    this.element.hidden = false;
    this.#show();
  }

  /** @param {Replies.Space} space */
  #isUnapproved = (space) => hasClasses() && space.approval === 'none';

  /** @param {Group} group */
  #inGroup(group) {
    return this.spaces.filter((space) => {
      if (space.archived) return group === 'archived';
      if (this.#isUnapproved(space)) return group === 'unapproved';
      return group === 'active' || (group === 'needy' && space.lacks_teacher);
    });
  }

  #matching() {
    const spaces = this.#inGroup(this.#group.value);
    return filterClasses(spaces, this.#search.value, ({ name }) => this.#searchTexts.get(name));
  }

  /** @type {(names: string[], isTicked: boolean) => void} */
  #tick = (names, isTicked) => {
    for (const name of names) this.#ticked[isTicked ? 'add' : 'delete'](name);
    this.status.textContent = '';
    this.#show();
  };

  /** @param {number} limit */
  #showFirst(limit) {
    this.#limit = limit;
    this.#show();
  }

  #show() {
    const [matching, chosen, group] = [this.#matching(), this.chosen, this.#group.value];
    for (const option of this.#group.options) {
      const count = this.#inGroup(option.value).length;
      option.textContent = say(option.value, { count });
      const isNeedless = !count && !option.selected && ['needy', 'unapproved'].includes(option.value);
      option.hidden = option.disabled = isNeedless; // Safari shows hidden options
    }
    this.#help.hidden = group !== 'unapproved';
    const ticked = matching.filter(({ name }) => this.#ticked.has(name)).length;
    this.#all.hidden = !matching.length;
    this.#all.checked = ticked === matching.length;
    this.#all.indeterminate = ticked > 0 && ticked < matching.length;
    const count = matching.length ? say('tickAll', { count: matching.length }) : sayCommon('nothingFound');
    if (this.#count.textContent !== count) this.#count.textContent = count;
    const rows = matching.slice(0, this.#limit).map((space) => ({ key: space.name, space }));
    arrange(this.#rows, rows, this.#createRow, this.#updateRow);
    this.#more.hidden = matching.length <= this.#limit;
    this.#tickedCount.textContent = say('ticked', { count: chosen.length });
    for (const [action, button] of this.buttons) {
      button.hidden = !action.isOffered(group);
      button.disabled = !chosen.length && !action.allowsNone;
    }
  }

  /** @param {{key: string}} row */
  #createRow = ({ key: name }) => {
    const onchange = () => this.#tick([name], box.checked);
    const box = element('input', { type: 'checkbox', value: name, onchange });
    const onclick = () => this.admin.openRoster(name);
    return element('li', {}, element('label', { className: 'tick' }, box, element('span')),
      element('button', { type: 'button', className: 'plain', onclick }));
  };

  /** @type {(row: HTMLElement, shown: {space: Replies.Space}) => void} */
  #updateRow = (row, { space }) => {
    const [box, description, roster] = row.querySelectorAll('input, label > span, button');
    /** @type {HTMLInputElement} */ (box).checked = this.#ticked.has(space.name);
    const parts = element('span', {}, element('bdi', {}, titleOf(space)),
      element('small', { className: 'muted' }, (space.teachers ?? []).map(displayName).join(', ')),
      element('span', { className: 'badges' }, ...this.#badges(space)));
    // Replacing what is under the pointer would lose a click.
    if (!parts.isEqualNode(description)) description.replaceWith(parts);
    const size = say('members', { number: space.member_count });
    if (roster.textContent !== size) roster.textContent = size;
    roster.setAttribute('aria-label', `${size}: ${titleOf(space)}`);
  };

  /** @param {Replies.Space} space */
  #badges(space) {
    const isOwnerless = this.admin.account.board.settings.sem_dono?.includes(space.name);
    const problems = space.archived ? [this.#isUnapproved(space) && badge(say('notApproved'))] : [
      space.lacks_teacher ? badge(say('noTeacher'), 'warning') : isOwnerless && badge(say('noOwner')),
      space.read_only && badge(say('readOnly')),
    ];
    const role = this.options.member && space.role && space.role !== 'member'
      && badge(sayCommon(space.role), 'accent');
    return [role, ...problems].filter(Boolean);
  }
}
