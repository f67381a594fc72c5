// @ts-check
// Tells a guest, below their channels, what they are and until when.

import { element, find, patch } from '../../basics/dom.js';
import { lastDay } from './dates.js';
import { say } from './sentences.js';

const note = element('p', { id: 'guest-note', className: 'muted' });

/** @param {AccountSettings} settings */
export function showGuestNote({ visitante: isGuest, visitante_ate: until }) {
  const end = until ? ` ${say('yourLastDay', { date: lastDay(until) })}` : '';
  patch(note, { hidden: !isGuest, textContent: say('youAre') + end });
  if (!note.isConnected) find('lists')?.append(note);
}
