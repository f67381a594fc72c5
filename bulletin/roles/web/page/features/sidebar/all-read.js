// @ts-check
// The sidebar's button that marks everything as read.

import { find, icon } from '../../basics/dom.js';
import { savePositions } from '../../state/unread/requests.js';
import { toast } from '../../widgets/toast.js';
import { say } from './sentences.js';

const CHECKS = 'm2 10.5 3.5 3.5L13 6M9.5 13.5l.5.5 8-8';

/**
 * Returns a function that updates the button, which is there only while something may be unread.
 * @param {import('../../state/store.js').Store} board
 * @param {HTMLElement} button
 */
export function offerAllRead(board, button) {
  button.title = say('markAllRead');
  button.setAttribute('aria-label', button.title);
  button.append(icon(CHECKS));
  button.onclick = () => {
    if (document.activeElement === button) find('for-me-open')?.focus();
    board.unread.seeAll();
    savePositions(board);
    toast(say('allRead'));
  };
  return () => {
    // The count of a threaded channel leaves out the replies that its list has shown as new.
    const hasNewReplies = (/** @type {string} */ channel) => (board.channels.get(channel) ?? 0) > board.unread.readTo(`#${channel}`);
    button.hidden = !board.unread.totals().count && ![...board.threaded].some(hasNewReplies);
  };
}
