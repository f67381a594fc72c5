// @ts-check
// The button in a channel's header that counts its guests, and opens the list of its people.

import { element, find, patch } from '../../basics/dom.js';
import { say } from '../../model/names/sentences.js';
import { openSpace } from '../space-buttons.js';

const button = element('button',
  { type: 'button', id: 'guests-open', className: 'plain guest-badge', 'aria-haspopup': 'dialog', hidden: true });

/** @param {ChannelSettings} settings */
export function showGuests({ total_visitantes: number = 0, espaco: space, grupo: isGroup }) {
  patch(button, { hidden: !number || Boolean(isGroup), textContent: say('guests', { number }) });
  button.onclick = () => {
    if (space) return openSpace(space);
    find('settings-open')?.click();
    find('members')?.scrollIntoView();
  };
  if (!button.isConnected) find('space-open')?.after(button);
}
