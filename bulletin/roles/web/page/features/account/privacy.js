// @ts-check
// Warns both sides of a private conversation if one of them has no password.

import { element, find, icon } from '../../basics/dom.js';
import { displayName } from '../../model/names/directory.js';
import { say } from './sentences.js';

const OPEN_LOCK = 'M4.5 9.5h11v7h-11zM7 9.5V6a3 3 0 0 1 5.8-1.1';

export class PrivacyNotice {
  /** The other side of the open conversation, or '' in a channel. */
  #partner = '';
  #text = element('span');
  #button = element('button', { type: 'button', className: 'plain', onclick: () => find('password')?.click() }, say('setPassword'));
  #notice = element('div', { id: 'privacy', role: 'status', hidden: true },
    icon(OPEN_LOCK), element('p', {}, element('strong', {}, say('notPrivate')), ' ', this.#text, ' ', this.#button));

  /** @param {import('./account.js').Account} account */
  constructor(account) {
    this.account = account;
    find('scroller')?.before(this.#notice);
    account.onChange(() => this.#show());
    account.board.onChange((/** @type {Change} */ { event }) => event === 'names' && this.#show());
  }

  /** @param {string} conversation Such as '@bia' or '#geral'; empty if none is open. */
  open(conversation) {
    this.#partner = conversation[0] === '@' ? conversation.slice(1) : '';
    this.#show();
  }

  #show() {
    const { board, proven: mine } = this.account;
    const theirs = 'politica' in board.settings ? board.profiles.get(this.#partner)?.has_password : undefined;
    this.#notice.hidden = theirs === undefined || (mine && theirs);
    this.#button.hidden = mine;
    const onlyMe = theirs || this.#partner === this.account.board.user;
    const text = say(mine ? 'theyHaveNoPassword' : onlyMe ? 'youHaveNoPassword' : 'neitherHasPassword', { name: displayName(this.#partner) });
    if (this.#text.textContent !== text) this.#text.textContent = text; // else a screen reader would repeat it after every refresh
  }
}
