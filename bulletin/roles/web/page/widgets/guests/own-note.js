// @ts-check
// Tells a guest, below their channels, what they are and until when. Warns them before the end.

import { element, find, patch } from '../../basics/dom.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { session } from '../../basics/storage.js';
import { endsSoon } from '../../model/names/guests.js';
import { showAccountNotice } from '../account-notice.js';
import { focusMainArea } from '../focus.js';
import { lastDay } from './dates.js';
import { say } from './sentences.js';

/**
 * The storage key for the end date whose warning the guest has closed. Only this tab remembers it, so the
 * next visit warns again.
 */
const DISMISSED_END = 'dismissed-guest-end';

const note = element('p', { id: 'guest-note', className: 'muted' });

/** @param {number} [until] */
function warnOfEnd(until = 0) {
  const remove = () => find('guest-end-notice')?.remove();
  if (!endsSoon(until) || session.get(DISMISSED_END) === `${until}`) return remove();
  const text = say('yourEndIsNear', { date: lastDay(until) });
  showAccountNotice('guest-end-notice', text, sayCommon('close'), () => {
    session.set(DISMISSED_END, `${until}`);
    remove();
    focusMainArea();
  });
}

/** @param {AccountSettings} settings */
export function showGuestNote({ visitante: isGuest, visitante_ate: until }) {
  const end = until ? ` ${say('yourLastDay', { date: lastDay(until) })}` : '';
  patch(note, { hidden: !isGuest, textContent: say('youAre') + end });
  if (!note.isConnected) find('lists')?.append(note);
  warnOfEnd(until);
}
