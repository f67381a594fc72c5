// @ts-check
// The button in a channel's header that counts its guests, and opens the list of its people.

import { element, find, patch } from '../../basics/dom.js';
import { say } from '../../model/names/sentences.js';
import { openSpace } from '../space-buttons.js';

const button = element('button',
  { type: 'button', id: 'guests-open', className: 'plain guest-badge', 'aria-haspopup': 'dialog', hidden: true });

/**
 * @param {ChannelSettings} settings
 * @param {() => Promise<boolean>} openDialog Opens the channel's dialog, and returns whether it did.
 */
export function showGuests({ total_visitantes: number = 0, espaco: space, grupo: isGroup }, openDialog) {
  patch(button, { hidden: !number || Boolean(isGroup), textContent: say('guests', { number }) });
  button.onclick = async () => {
    if (space) openSpace(space);
    else if (await openDialog()) find('members')?.scrollIntoView();
  };
  if (!button.isConnected) find('space-open')?.after(button);
}
