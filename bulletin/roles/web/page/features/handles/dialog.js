// @ts-check
// The people of one handle. Those who may change them get a picker, and the others a list.

import { read, write } from '../../api/ask.js';
import { element } from '../../basics/dom.js';
import { say as sayOfPage } from '../../basics/sentences.js';
import { displayName } from '../../model/names/directory.js';
import { findPeople } from '../../state/people-requests.js';
import { panel } from '../../widgets/panel.js';
import { avatar } from '../../widgets/people/avatar.js';
import { PeoplePicker } from '../../widgets/people/picker.js';
import { reason } from '../../widgets/question.js';
import { toast } from '../../widgets/toast.js';
import { say } from './sentences.js';

/** @typedef {import('../../state/store.js').Store} Store */

class HandleDialog {
  #name = '';
  /** Counts how often the dialog was opened, so that a late reply to an earlier opening is ignored. */
  #visit = 0;
  #help = element('p', { className: 'muted' });
  #list = element('ul', { className: 'handle-people' });
  #problem = element('p', { className: 'error', role: 'alert' });
  #submit = element('button', {}, sayOfPage('save'));

  /** @param {Store} board */
  constructor(board) {
    this.board = board;
    this.picker = new PeoplePicker(board, {
      id: 'handle-picker', label: say('showPeople'), needsPassword: () => false, skips: () => false,
    });
    this.form = element('form', { onsubmit: (/** @type {Event} */ event) => this.#save(event) },
      this.picker.element, element('footer', {}, this.#submit));
    this.dialog = panel('handle', '', this.#help, this.#problem, this.#list, this.form);
  }

  /** @param {string} name */
  async open(name) {
    const visit = (this.#visit += 1);
    this.#name = name;
    this.dialog.querySelector('h2')?.replaceChildren(element('bdi', {}, `@${name}`));
    this.#help.textContent = this.#problem.textContent = '';
    this.form.hidden = this.#list.hidden = true;
    this.dialog.showModal();
    try {
      const { members, may_change: mayChange } = await read('handle', { name });
      if (members.some((user) => this.board.directory.isUnknown(user))) await findPeople(this.board, { names: members });
      if (visit === this.#visit) this.#show(members, mayChange);
    } catch (error) {
      if (visit === this.#visit) this.#problem.textContent = reason(error);
    }
  }

  /** @type {(people: string[], mayChange: boolean) => void} */
  #show = (people, mayChange) => {
    this.#help.textContent = say(people.length ? 'help' : 'empty', { name: this.#name });
    this.form.hidden = !mayChange;
    this.#list.hidden = mayChange;
    this.#list.replaceChildren(
      ...people.map((user) => element('li', {}, avatar(user), element('bdi', {}, displayName(user)))));
    this.picker.clear(people);
    // Most people only look who is on duty, and a phone's keyboard would cover that.
    if (mayChange && !people.length) this.picker.input.focus();
  };

  /** @param {Event} event */
  async #save(event) {
    event.preventDefault();
    const [name, visit] = [this.#name, this.#visit];
    if (!(await this.picker.commit()) || visit !== this.#visit) return;
    this.#problem.textContent = '';
    this.#submit.disabled = true;
    try {
      await write('set_handle', { user: this.board.user, name, members: this.picker.users() });
      if (visit === this.#visit) this.dialog.close();
      toast(say('saved', { name }));
    } catch (error) {
      if (visit === this.#visit && this.dialog.open) this.#problem.textContent = reason(error);
      else toast(reason(error));
    } finally {
      this.#submit.disabled = false;
    }
  }
}

/**
 * One dialog serves all handles, because its picker never stops listening to the store.
 * @type {HandleDialog | undefined}
 */
let dialog;

/** @type {(board: Store, name: string) => Promise<void>} */
export const showHandle = (board, name) => (dialog ??= new HandleDialog(board)).open(name);
