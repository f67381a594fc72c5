// @ts-check
// "New message": opens the private conversation with one person, or the group conversation with several.

import { write } from '../../api/ask.js';
import { element, icon } from '../../basics/dom.js';
import { orOfferReload } from '../../widgets/lazy.js';
import { say } from './sentences.js';

const PEN = 'M9 4H4v12h12v-5M8 12l.5-2.7 6.3-6.3L17 5.2l-6.3 6.3z';

export class NewMessage {
  /** @type {import('./recipients-dialog.js').RecipientsDialog | undefined} */
  #dialog;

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
    button.append(element('span', { className: 'hash' }, icon(PEN)), say('newMessage'));
    button.onclick = () => this.#openDialog();
  }

  async #openDialog() {
    const module = await orOfferReload(import('./recipients-dialog.js'));
    if (!module) return;
    this.#dialog ??= new module.RecipientsDialog(this.board, {
      conversationWith: (members) => this.conversationWith(members),
      go: this.hooks.go,
    });
    this.#dialog.open();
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
