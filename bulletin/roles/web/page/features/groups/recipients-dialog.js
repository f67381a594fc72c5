// @ts-check
// The dialog of "New message", in which the user chooses one person or several.

import { read } from '../../api/ask.js';
import { element } from '../../basics/dom.js';
import { GROUP_MEMBERS_MAX } from '../../basics/limits.js';
import { ignoreFailure } from '../../state/people-requests.js';
import { panel } from '../../widgets/panel.js';
import { PeoplePicker } from '../../widgets/people/picker.js';
import { say as sayOfPeople } from '../../widgets/people/sentences.js';
import { reason } from '../../widgets/question.js';
import { say } from './sentences.js';

export class RecipientsDialog {
  #problem = element('p', { className: 'error', role: 'alert' });
  #submit = element('button');

  /**
   * @param {import('../../state/store.js').Store} board
   * @param {object} hooks
   * @param {(members: string[]) => Promise<string>} hooks.conversationWith Returns a conversation's name.
   * @param {(name: string) => void} hooks.go Opens a conversation.
   */
  constructor(board, hooks) {
    this.board = board;
    this.hooks = hooks;
    this.picker = new PeoplePicker(board, {
      id: 'recipients',
      label: say('to'),
      browses: true,
      onlyReachable: true,
      needsPassword: (count) => count > 1,
      skips: (user) => user === board.user,
      changed: () => this.#show(),
    });
    const form = element('form', { onsubmit: (/** @type {Event} */ event) => this.#open(event) },
      element('p', { className: 'muted' }, say('help')), this.picker.element, this.#problem, element('footer', {}, this.#submit));
    this.dialog = panel('new-message', say('newMessage'), form);
  }

  open() {
    this.dialog.showModal();
    this.picker.clear();
    this.picker.input.focus();
  }

  #show() {
    this.#submit.textContent = say(this.picker.users().length > 1 ? 'openGroup' : 'openPrivate');
    this.#problem.textContent = '';
  }

  /** @param {string[]} users */
  #objection(users) {
    if (!users.length) return say('chooseSomebody');
    if (users.length > 1 && !this.board.proven) return say('needsPassword');
    return users.length >= GROUP_MEMBERS_MAX ? say('tooMany', { count: GROUP_MEMBERS_MAX }) : '';
  }

  /**
   * Asks whether the contact rule forbids writing to one person. The picker accepts any full name, because a
   * group with a teacher may include such a person.
   * @param {string} user
   */
  async #isOutOfReach(user) {
    if (!this.board.isRestricted) return false;
    const verdict = await read('check_contact', { with: user }).catch(ignoreFailure);
    return verdict?.allowed === false;
  }

  /** @param {Event} event */
  async #open(event) {
    event.preventDefault();
    if (!(await this.picker.commit())) return;
    const users = this.picker.users();
    this.#problem.textContent = this.#objection(users);
    if (this.#problem.textContent) return;
    this.#submit.disabled = true;
    try {
      const name = await this.hooks.conversationWith(users);
      const isOutOfReach = users.length === 1 && (await this.#isOutOfReach(users[0]));
      if (!this.dialog.open || `${this.picker.users()}` !== `${users}`) return; // it may be open for other people by now
      if (isOutOfReach) {
        this.picker.remove(...users);
        this.picker.input.focus();
        this.#problem.textContent = sayOfPeople('outOfReach', { name: this.board.title(name) });
        return;
      }
      this.dialog.close();
      this.hooks.go(name);
    } catch (error) {
      this.#problem.textContent = reason(error);
    } finally {
      this.#submit.disabled = false;
    }
  }
}
