// @ts-check
// "New message": opens the private conversation with one person, or the group conversation with several.

import { read, write } from '../../api/ask.js';
import { element, icon } from '../../basics/dom.js';
import { GROUP_MEMBERS_MAX } from '../../basics/limits.js';
import { ignoreFailure } from '../../state/people-requests.js';
import { panel } from '../../widgets/panel.js';
import { PeoplePicker } from '../../widgets/people/picker.js';
import { say as sayOfPeople } from '../../widgets/people/sentences.js';
import { reason } from '../../widgets/question.js';
import { say } from './sentences.js';

const PEN = 'M9 4H4v12h12v-5M8 12l.5-2.7 6.3-6.3L17 5.2l-6.3 6.3z';

export class NewMessage {
  #problem = element('p', { className: 'error', role: 'alert' });
  #submit = element('button');

  /**
   * @param {import('../../state/store.js').Store} board
   * @param {HTMLElement} button The sidebar's entry.
   * @param {object} hooks
   * @param {() => Promise<unknown>} hooks.reload Loads the user's channels and groups.
   * @param {(name: string) => void} hooks.go Opens a conversation.
   */
  constructor(board, button, hooks) {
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
    button.append(element('span', { className: 'hash' }, icon(PEN)), say('newMessage'));
    button.onclick = () => {
      this.dialog.showModal();
      this.picker.clear();
      this.picker.input.focus();
    };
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
      const name = await this.conversationWith(users);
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

  /** @param {string[]} members Opens the conversation with exactly these others. */
  async openWith(members) {
    this.hooks.go(await this.conversationWith(members));
  }

  /** @param {string[]} members Returns the name of the conversation with exactly these others. */
  async conversationWith(members) {
    if (members.length === 1) return `@${members[0]}`;
    const { channel } = await write('group', { user: this.board.user, members });
    if (!this.board.channels.has(channel)) await this.hooks.reload();
    return `#${channel}`;
  }
}
