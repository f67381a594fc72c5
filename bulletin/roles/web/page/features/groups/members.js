// @ts-check
// The button in a group conversation's header, and its dialog: the members, and the way out.

import { write } from '../../api/ask.js';
import { arrange, element, icon } from '../../basics/dom.js';
import { displayName } from '../../model/names/directory.js';
import { GROUP_ICON, byDisplayName } from '../../model/names/group-title.js';
import { say as sayOfNames } from '../../model/names/sentences.js';
import { panel, showBeside } from '../../widgets/panel.js';
import { personRow } from '../../widgets/people/row.js';
import { question } from '../../widgets/question.js';
import { unsentAfterLeaving } from '../../widgets/waiting-posts.js';
import { say } from './sentences.js';

export class GroupMembers {
  #channel = '';
  #count = element('span');
  #heading = element('h3');
  #list = element('ul', { className: 'rows' });
  #dialog = panel(
    'group',
    sayOfNames('group'),
    element('p', { className: 'muted' }, say('facts')),
    this.#heading,
    this.#list,
    element('button',
      { type: 'button', id: 'group-leave', className: 'plain danger', onclick: () => this.#leave() },
      say('leave')),
  );

  /**
   * @param {import('../../state/store.js').Store} board
   * @param {HTMLElement} button
   * @param {() => Promise<unknown>} reload Loads the user's settings.
   */
  constructor(board, button, reload) {
    this.board = board;
    this.button = button;
    this.reload = reload;
    button.append(icon(GROUP_ICON), this.#count);
    button.onclick = () => showBeside(this.#dialog);
  }

  /** @param {string} [name] The open conversation. */
  show(name = '') {
    const channel = name[0] === '#' ? name.slice(1) : '';
    if (channel !== this.#channel) this.#dialog.close();
    this.#channel = channel;
    const members = this.board.groups.get(channel) ?? [];
    this.button.hidden = !members.length;
    this.#count.textContent = `${members.length}`;
    this.#heading.textContent = this.button.title = say('members', { count: members.length });
    this.button.setAttribute('aria-label', this.button.title);
    const rows = byDisplayName(members).map((user) => ({ user, key: JSON.stringify([user, displayName(user)]) }));
    arrange(this.#list, rows, (/** @type {{user: string}} */ { user }) =>
      personRow(user, user === this.board.user ? sayOfNames('you') : displayName(user) === user ? '' : user));
  }

  #leave() {
    const { user } = this.board;
    const channel = this.#channel;
    const send = async () => {
      await write('set', { user, channel, setting: 'papel', which: user, value: null });
      await this.reload();
    };
    question({ title: say('leaveQuestion'), help: say('leaveHelp'), button: say('leave'), send,
      details: unsentAfterLeaving(this.board, channel), isDestructive: true });
  }
}
