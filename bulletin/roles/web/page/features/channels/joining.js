// @ts-check
// The ways into a channel: the bar above the composer, and the buttons that open "Browse channels".

import { CLOSE, element, find, icon, patch } from '../../basics/dom.js';
import { local } from '../../basics/storage.js';
import { orOfferReload } from '../../widgets/lazy.js';
import { join, say } from '../../widgets/membership.js';
import { reason } from '../../widgets/question.js';
import { toast } from '../../widgets/toast.js';

export class Joining {
  #channel = '';
  /** @type {import('./browser.js').ChannelBrowser | undefined} */
  #dialog;
  #join = element('button', { type: 'button', id: 'join-channel', onclick: () => this.#joinOpenChannel() },
    say('joinChannel'));
  #bar = element('div', { id: 'join-bar', hidden: true }, element('p', {}, say('notJoined')), this.#join);
  #browse = element('button', {
    type: 'button', id: 'browse-open', className: 'plain', hidden: true, 'aria-haspopup': 'dialog',
    'aria-label': say('browseChannels'), onclick: () => this.#openBrowser(),
  }, say('browse'));
  #offer = element('section', { id: 'browse-offer', hidden: true, 'aria-label': say('browseChannels') },
    element('p', {}, say('browseOffer')),
    element('div', { className: 'answers' },
      element('button', { type: 'button', 'aria-haspopup': 'dialog', onclick: () => this.#openBrowser() },
        say('browseChannels')),
      element('button', {
        type: 'button', className: 'plain icon', 'aria-label': say('dismiss'),
        onclick: () => {
          this.#dismissOffer();
          this.focus();
        },
      }, icon(CLOSE))));

  /**
   * @param {import('../../state/store.js').Store} board
   * @param {(name: string) => void} open Opens a conversation.
   * @param {() => void} focus Moves the focus to the open conversation, or to Home.
   */
  constructor(board, open, focus) {
    this.board = board;
    this.open = open;
    this.focus = focus;
    find('notice')?.before(this.#bar);
    find('new-channel')?.before(this.#browse);
    find('chain')?.before(this.#offer);
  }

  get #offerKey() {
    return `browsing-offered/${this.board.user}`;
  }

  /** @param {string} name The open conversation, if there is one. */
  show(name = '') {
    const { board } = this;
    const channel = (this.#channel = name[0] === '#' ? name.slice(1) : '');
    const canJoin = board.isJoinable(channel) && !board.joined.has(channel) && !board.isArchived(name);
    const focused = document.activeElement;
    patch(this.#bar, { hidden: !canJoin });
    // Joining hides the bar, and leaving hides the bell.
    if (focused === this.#join && !canJoin) this.focus();
    else if (focused === find('level-open') && board.isOutside(channel)) this.#join.focus();
    patch(this.#browse, { hidden: !board.hasJoining });
    const isOffered = board.hasJoining && board.isLoaded && local.get(this.#offerKey) === null
      && board.namedChannels().some((each) => board.isOutside(each) && !board.archived.has(each));
    patch(this.#offer, { hidden: !isOffered });
  }

  #joinOpenChannel() {
    join(this.board, this.#channel).catch((error) => toast(reason(error)));
  }

  #dismissOffer() {
    local.set(this.#offerKey, 'yes');
    this.#offer.hidden = true;
  }

  async #openBrowser() {
    const module = await orOfferReload(import('./browser.js'));
    if (!module) return;
    this.#dialog ??= new module.ChannelBrowser(this.board, this.open, this.focus);
    this.#dialog.open();
    this.#dismissOffer();
  }
}
