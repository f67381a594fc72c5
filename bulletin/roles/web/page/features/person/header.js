// @ts-check
// The line under a private conversation's title that has the other person's profile.

import { element, find, patch } from '../../basics/dom.js';
import { profileTexts, say } from '../../model/names/profile-texts.js';

const MINUTE_MS = 60_000;

const line = element('button', { type: 'button', id: 'partner', className: 'plain', 'aria-haspopup': 'dialog' });
let shown = '';
let timer = 0;

/**
 * @param {string} user Empty outside a private conversation.
 * @param {() => unknown} openCard The card has what the line cuts off.
 */
export function showPartner(user, openCard) {
  const { away_until: day, away_note: note, time_zone: time, about } = profileTexts(user);
  const texts = [day && say('awayUntil', { day }), note, time && say('localTime', { time }), about].filter(Boolean);
  patch(line, { hidden: !texts.length, onclick: openCard });
  if (!line.isConnected) find('subtitle')?.append(line);
  if (shown !== texts.join('\n')) {
    shown = texts.join('\n');
    line.replaceChildren(...texts.flatMap((text, index) =>
      [index ? ' · ' : '', element('bdi', { className: day && !index ? 'away' : '' }, text)]));
  }
  clearTimeout(timer);
  if (day || time) timer = setTimeout(showPartner, MINUTE_MS - (Date.now() % MINUTE_MS), user, openCard);
}
