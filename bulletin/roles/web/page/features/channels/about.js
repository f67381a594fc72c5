// @ts-check
// "About this channel": what every reader sees of it, and its webhooks. The forms for owners and moderators are in settings.js.

import { element } from '../../basics/dom.js';
import { periodDays } from '../../model/periods.js';
import { uncover } from '../../widgets/panel.js';
import { renderText } from '../conversation/log.js';
import { openFiles } from '../files/open.js';
import { say } from './sentences.js';
import { Webhooks } from './webhooks.js';

/**
 * @param {ChannelSettings} settings
 * @param {number} ceiling The days of the operator's period, which the channel's own limit can only shorten.
 */
function facts({ privado, papel: roles = {}, anuncios, fios, arquivado, guardar_dias: ownDays, guardar_posts: posts, vistos_desde: receipts, total_visitantes: guests }, ceiling) {
  const days = Math.min(ownDays ?? Infinity, ceiling);
  return [
    say(privado ? 'private' : guests ? 'publicWithGuests' : 'public'),
    ...(privado && !Object.values(roles).includes('dono') ? [say('noOwner')] : []),
    ...(arquivado ? [say('archived')] : anuncios ? [say('announcements')] : fios ? [say('threads')] : []),
    ...(receipts ? [say('readReceipts')] : []),
    ...(days < Infinity ? [say('keepDays', { number: days })] : []),
    ...(posts ? [say('keepPosts', { number: posts })] : []),
  ];
}

export class About {
  #topic = element('div', { className: 'whole-topic' });
  #facts = element('p', { className: 'muted facts' });
  #files = element('button',
    { type: 'button', id: 'channel-files', className: 'plain older', 'aria-haspopup': 'dialog' },
    say('showFiles'));

  /**
   * @param {HTMLDialogElement} dialog
   * @param {import('../../state/store.js').Store} board
   * @param {import('../pins/pins.js').Pins} pins
   */
  constructor(dialog, board, pins) {
    this.board = board;
    this.openPost = (/** @type {Post} */ post) => {
      uncover(dialog);
      pins.open(post);
    };
    this.webhooks = new Webhooks(board);
    dialog.querySelector('header')?.after(this.#topic, this.#facts);
    dialog.querySelector('#members')?.before(
      element('section', {}, element('h3', {}, say('pins')), pins.list()),
      element('section', {}, element('h3', {}, say('files')), this.#files));
    pins.show();
    dialog.querySelector('#settings-danger')?.before(this.webhooks.section);
    dialog.addEventListener('close', () => this.webhooks.close());
  }

  /** @param {string} channel */
  open(channel) {
    delete this.#topic.dataset.text; // the same text links to other channels in another space
    this.#files.onclick = () => openFiles(this.board, { channel }, this.openPost);
  }

  /**
   * @param {string} channel
   * @param {ChannelSettings} settings
   */
  show(channel, settings) {
    const { topico: topic = '' } = settings;
    if (this.#topic.dataset.text !== topic) {
      this.#topic.dataset.text = topic;
      this.#topic.replaceChildren(topic ? renderText(topic, this.board, `#${channel}`)
        : element('p', { className: 'muted' }, say('noTopic')));
    }
    this.#facts.textContent = facts(settings, periodDays(this.board.settings, Boolean(settings.grupo))).join(' ');
    this.webhooks.show(settings.pode_ganchos ? channel : '');
  }
}
