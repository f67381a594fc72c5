// @ts-check

import { element } from '../../basics/dom.js';
import { orOfferReload } from '../../widgets/lazy.js';
import { addToMenu } from '../../widgets/menu.js';

/**
 * Adds the menu entry for the user's bots. Its label is the same in both languages.
 * @param {string} user
 */
export function offerBots(user) {
  const onclick = async () => {
    const module = await orOfferReload(import('./dialog.js'));
    if (module) new module.BotsDialog(user).open();
  };
  addToMenu('account', element('button', { type: 'button', id: 'open-bots', onclick }, 'Bots'));
}
