// @ts-check
// The dialog "Browse channels": all public channels with their topics, to join or to leave.

import { address } from '../../basics/address.js';
import { arrange, element, patch } from '../../basics/dom.js';
import { collator } from '../../basics/locale.js';
import { opensElsewhere } from '../../basics/navigation.js';
import { sentenceTable } from '../../basics/sentence-table.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { fold } from '../../basics/text.js';
import { withoutMarks } from '../../model/formatting/plain.js';
import { fetchPublicChannels } from '../../state/public-channels.js';
import { join, leave, say as sayOfMembership } from '../../widgets/membership.js';
import { panel } from '../../widgets/panel.js';
import { reason } from '../../widgets/question.js';
import { resultCount, showStatus } from '../../widgets/status.js';

const say = sentenceTable({
  filter: 'Find by name or topic',
  members: ['{number} member', '{number} members'],
  forEverybody: 'Everybody is in this channel',
  joined: 'Joined',
});

const ROWS_MAX = 300; // with more, the filter is quicker than scrolling

/** @typedef {Replies.PublicChannel} Channel */

export class ChannelBrowser {
  /** @type {Channel[]} */
  #channels = [];
  #filter = element('input', {
    type: 'search', dir: 'auto', autocomplete: 'off', placeholder: say('filter'), 'aria-label': say('filter'),
    oninput: () => {
      this.#show();
      this.#list.scrollTop = 0;
    },
  });
  #problem = element('p', { className: 'error', role: 'alert' });
  #list = element('ul');
  #status = element('p', { className: 'muted', role: 'status' });
  #dialog = panel('browse', sayOfMembership('browseChannels'),
    this.#filter, this.#problem, this.#list, this.#status);

  /**
   * @param {import('../../state/store.js').Store} board
   * @param {(name: string) => void} go Opens a conversation.
   * @param {() => void} focus Takes the focus if the button that opened the dialog is gone.
   */
  constructor(board, go, focus) {
    this.board = board;
    this.go = go;
    board.onChange(({ event }) => this.#dialog.open && ['settings', 'channel'].includes(event) && this.#show());
    this.#dialog.addEventListener('close', () => document.activeElement?.checkVisibility() || focus());
  }

  async open() {
    this.#filter.value = '';
    this.#show();
    this.#dialog.showModal();
    // On a phone, the keyboard would cover half of the list.
    if (matchMedia('(pointer: fine)').matches) this.#filter.focus();
    await this.#attempt(async () => {
      const title = (/** @type {Channel} */ { name }) => this.board.title(`#${name}`);
      this.#channels = (await fetchPublicChannels()).sort((a, b) => collator.compare(title(a), title(b)));
      this.#show();
    });
  }

  /** @param {() => Promise<unknown>} action */
  async #attempt(action) {
    this.#problem.textContent = '';
    try {
      await action();
    } catch (error) {
      this.#problem.textContent = reason(error);
    }
  }

  #show() {
    const typed = this.#filter.value.trim();
    const words = fold(typed.replace(/^#/, '')).split(/\s+/);
    const matches = (/** @type {string} */ text) =>
      words.every((/** @type {string} */ word) => fold(text).includes(word));
    const current = this.#channels.filter(({ name }) => this.board.channels.has(name));
    const found = [...new Set([
      ...current.filter(({ name, title = '' }) => matches(`${name} ${title}`)),
      ...current.filter(({ name, title = '', topic = '' }) => matches(`${name} ${title} ${topic}`)),
    ])];
    const rows = found.slice(0, ROWS_MAX).map((channel) => ({ key: channel.name, channel }));
    arrange(this.#list, rows, (/** @type {{key: string}} */ { key }) => this.#newRow(key),
      (/** @type {HTMLElement} */ row, /** @type {{channel: Channel}} */ { channel }) => this.#fill(row, channel));
    const outcome = !typed ? '' : found.length ? resultCount(found.length, typed) : sayCommon('nothingFound');
    const left = found.length - rows.length;
    showStatus(this.#status, left ? sayCommon('more', { count: left }) : outcome);
  }

  /** @param {string} channel */
  #newRow(channel) {
    const { board } = this;
    const open = (/** @type {MouseEvent} */ event) => {
      if (opensElsewhere(event)) return;
      event.preventDefault();
      this.#dialog.close();
      this.go(`#${channel}`);
    };
    const toggle = () => this.#attempt(() => (board.joined.has(channel) ? leave : join)(board, channel));
    return element('li', {},
      element('a', { href: address(`#${channel}`), onclick: open },
        element('bdi'),
        element('small', { className: 'muted' }, element('b', {}, say('joined')), element('span')),
        element('small', { className: 'muted topic', dir: 'auto' })),
      element('button', { type: 'button', onclick: toggle }));
  }

  /**
   * Fills a channel's row. The count of members is corrected if the user has joined or left since the list
   * was read.
   * @param {HTMLElement} row
   * @param {Channel} channel
   */
  #fill(row, { name, topic = '', joined: wasJoined, member_count: count = 0 }) {
    const [title, mark, members, topicLine, button] = row.querySelectorAll('bdi, b, span, .topic, button');
    const [isJoinable, isJoined] = [this.board.isJoinable(name), this.board.joined.has(name)];
    const shown = this.board.title(`#${name}`);
    const action = isJoined ? 'leave' : 'join';
    const number = count + Number(isJoined) - Number(wasJoined);
    patch(title, { textContent: shown });
    patch(mark, { hidden: !(isJoinable && isJoined) });
    patch(members, { textContent: isJoinable ? say('members', { number }) : say('forEverybody') });
    patch(topicLine, { textContent: withoutMarks(topic) });
    patch(button, {
      hidden: !isJoinable, className: isJoined ? 'plain' : 'outlined', textContent: sayOfMembership(action),
      'aria-label': sayOfMembership(`${action}Which`, { name: shown }),
    });
  }
}
