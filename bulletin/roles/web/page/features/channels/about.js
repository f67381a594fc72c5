// @ts-check
// "About this channel": what every reader sees of it, and its webhooks. The forms for owners and moderators are in settings.js.

import { arrange, element } from '../../basics/dom.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { displayName } from '../../model/names/directory.js';
import { byDisplayName } from '../../model/names/group-title.js';
import { uncover } from '../../widgets/panel.js';
import { personRow } from '../../widgets/people/row.js';
import { renderText } from '../conversation/log.js';
import { ChannelFiles } from './files.js';
import { say } from './sentences.js';
import { Webhooks } from './webhooks.js';

/** @param {ChannelSettings} settings */
function facts({ privado, papel: roles = {}, anuncios, fios, arquivado, guardar_dias: days, guardar_posts: posts, vistos_desde: receipts }) {
  return [
    say(privado ? 'private' : 'public'),
    ...(privado && !Object.values(roles).includes('dono') ? [say('noOwner')] : []),
    ...(arquivado ? [say('archived')] : anuncios ? [say('announcements')] : fios ? [say('threads')] : []),
    ...(receipts ? [say('readReceipts')] : []),
    ...(days ? [say(days === 1 ? 'keepDay' : 'keepDays', { count: days })] : []),
    ...(posts ? [say('keepPosts', { count: posts })] : []),
  ];
}

const FIRST_MEMBERS = 8; // more would push the forms below them far down

export class About {
  #topic = element('div', { className: 'whole-topic' });
  #facts = element('p', { className: 'muted facts' });
  #everybody = element('ol', { id: 'everybody', className: 'rows' });
  #expand = element('button', { type: 'button', id: 'all-members', className: 'plain older' });
  #unlisted = element('p', { className: 'muted' }, say('allAreMembers'));
  #isExpanded = false;

  /**
   * @param {HTMLDialogElement} dialog
   * @param {import('../../state/store.js').Store} board
   * @param {import('../pins/pins.js').Pins} pins
   */
  constructor(dialog, board, pins) {
    this.board = board;
    this.files = new ChannelFiles(board.user, (post) => {
      uncover(dialog);
      pins.open(post);
    });
    this.webhooks = new Webhooks(board);
    dialog.querySelector('header')?.after(this.#topic, this.#facts);
    dialog.querySelector('#members')?.before(element('section', {}, element('h3', {}, say('pins')), pins.list()), this.files.section);
    dialog.querySelector('#members ul')?.after(this.#everybody, this.#expand, this.#unlisted);
    dialog.querySelector('#settings-danger')?.before(this.webhooks.section);
    dialog.addEventListener('close', () => this.webhooks.close());
  }

  /** @param {ChannelSettings} settings In a public channel, people without a role are members too. */
  #showEverybody({ privado, papel: roles = {} }) {
    const { isComplete } = this.board.directory;
    this.#unlisted.hidden = privado || isComplete;
    const everybody = privado || !isComplete ? [] : [this.board.user, ...this.board.others()];
    const others = byDisplayName(everybody.filter((user) => !Object.hasOwn(roles, user)));
    const listed = this.#isExpanded ? others : others.slice(0, FIRST_MEMBERS);
    const rows = listed.map((user) => ({ user, key: `${user} ${displayName(user)}` }));
    arrange(this.#everybody, rows, (/** @type {{user: string}} */ { user }) => personRow(user, ''));
    this.#expand.hidden = listed.length === others.length;
    this.#expand.textContent = sayCommon('allMembers', { count: others.length + Object.keys(roles).length });
    this.#expand.onclick = () => {
      this.#isExpanded = true;
      this.#showEverybody({ privado, papel: roles });
      this.#everybody.children[FIRST_MEMBERS]?.querySelector('button').focus();
    };
  }

  /** @param {string} channel */
  open(channel) {
    this.#isExpanded = false;
    this.files.open(channel);
  }

  /**
   * @param {string} channel
   * @param {ChannelSettings} settings
   */
  show(channel, settings) {
    const { topico: topic = '' } = settings;
    if (this.#topic.dataset.text !== topic) {
      this.#topic.dataset.text = topic;
      this.#topic.replaceChildren(topic ? renderText(topic, this.board) : element('p', { className: 'muted' }, say('noTopic')));
    }
    this.#facts.textContent = facts(settings).join(' ');
    this.#showEverybody(settings);
    this.webhooks.show(settings.pode_ganchos ? channel : '');
  }
}
