// @ts-check
// Replaces the composer with an explanation where the user may read but not post.

import { write } from '../../api/ask.js';
import { element, find } from '../../basics/dom.js';
import { say } from '../../basics/sentences.js';
import { reason } from '../../widgets/question.js';
import { toast } from '../../widgets/toast.js';

const unblock = element('button', { type: 'button', id: 'unblock' }, say('unblockToWrite'));

/**
 * @param {import('../../state/store.js').Store} board
 * @param {{onlyReads: boolean, contactNotice?: HTMLElement, settings: ChannelSettings}} topic
 * @param {string} name The open conversation, if there is one.
 */
export function showReadOnly(board, topic, name = '') {
  const isPartnerRemoved = board.isRemoved(name);
  const offersUnblock = board.isWithBlocked(name) && !isPartnerRemoved;
  const restriction = !isPartnerRemoved && topic.contactNotice;
  // An archived channel has its own notice.
  const isShown =
    (Boolean(restriction) || topic.onlyReads || isPartnerRemoved || offersUnblock) && !board.isArchived(name);
  find('conversation')?.classList.toggle('only-reads', isShown);
  const notice = /** @type {HTMLElement} */ (find('only-reads'));
  if (restriction) {
    if (!restriction.isConnected) notice.replaceChildren(restriction);
    return;
  }
  if (offersUnblock) {
    const partner = name.slice(1); // a bot may be blocked through its owner
    const which = board.settings.bloqueado?.[partner] ? partner : board.profiles.get(partner)?.owner;
    unblock.onclick = () =>
      write('set', { user: board.user, setting: 'bloqueado', which }).catch((error) => toast(reason(error)));
    if (!unblock.isConnected) notice.replaceChildren(unblock);
    return;
  }
  notice.textContent = isPartnerRemoved
    ? say('partnerRemoved', { name: board.shown(name) })
    : say(topic.settings.vistos_desde ? 'onlyReadsSeen' : 'onlyReads');
}
