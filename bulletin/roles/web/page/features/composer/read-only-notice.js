// @ts-check
// Replaces the composer with an explanation where the user may read but not post.

import { find } from '../../basics/dom.js';
import { say } from '../../basics/sentences.js';

/**
 * @param {import('../../state/store.js').Store} board
 * @param {{onlyReads: boolean, settings: ChannelSettings}} topic
 * @param {string} name The open conversation, if there is one.
 */
export function showReadOnly(board, topic, name = '') {
  const isPartnerRemoved = board.isRemoved(name);
  // An archived channel has its own notice.
  const isShown = (topic.onlyReads || isPartnerRemoved) && !board.isArchived(name);
  find('conversation')?.classList.toggle('only-reads', isShown);
  const notice = /** @type {HTMLElement} */ (find('only-reads'));
  notice.textContent = isPartnerRemoved
    ? say('partnerRemoved', { name: board.shown(name) })
    : say(topic.settings.vistos_desde ? 'onlyReadsSeen' : 'onlyReads');
}
