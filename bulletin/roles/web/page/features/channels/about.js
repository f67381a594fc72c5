// @ts-check
// "About this channel": what every reader sees of it, and its webhooks. The forms for owners and moderators are in settings.js.

import { arrange, element, find } from '../../basics/dom.js';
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
function facts({ privado, papel: roles = {}, anuncios, fios, arquivado, guardar_dias: days, guardar_posts: posts }) {
  return [
    say(privado ? 'private' : 'public'),
    ...(privado && !Object.values(roles).includes('dono') ? [say('noOwner')] : []),
    ...(arquivado ? [say('archived')] : anuncios ? [say('announcements')] : fios ? [say('threads')] : []),
    ...(days ? [say(days === 1 ? 'keepDay' : 'keepDays', { count: days })] : []),
    ...(posts ? [say('keepPosts', { count: posts })] : []),
  ];
}

const LISTED_MAX = 200;

export class About {
  #topic = element('div', { className: 'whole-topic' });
  #facts = element('p', { className: 'muted facts' });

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
    dialog.querySelector('#settings-danger')?.before(this.webhooks.section);
    dialog.addEventListener('close', () => this.webhooks.close());
  }

  /** @param {ChannelSettings} settings In a public channel, people without a role are members too. */
  showEverybody({ privado, papel: roles = {} }) {
    const details = /** @type {HTMLDetailsElement} */ (find('everybody'));
    const others = privado
      ? []
      : [this.board.user, ...this.board.others()].filter((user) => !Object.hasOwn(roles, user));
    details.hidden = !others.length;
    details.children[0].textContent = sayCommon('everybodyElse', { count: others.length });
    const rows = byDisplayName(others.slice(0, LISTED_MAX)).map((user) => ({
      user,
      key: `${user} ${displayName(user)}`,
    }));
    arrange(details.children[1], rows, (/** @type {{user: string}} */ { user }) => personRow(user, ''));
  }

  /** @param {string} channel */
  open(channel) {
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
    this.webhooks.show(settings.pode_ganchos ? channel : '');
  }
}
