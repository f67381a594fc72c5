// @ts-check

import { read } from '../../api/ask.js';
import { element } from '../../basics/dom.js';
import { sentenceTable } from '../../basics/sentence-table.js';
import { orOfferReload } from '../../widgets/lazy.js';
import { addToMenu, showIfUsable } from '../../widgets/menu.js';

const say = sentenceTable({ bots: 'Bots' });

/**
 * Adds the menu entry for the user's bots.
 * @param {import('../../state/store.js').Store} board
 */
export function offerBots(board) {
  const onclick = async () => {
    const module = await orOfferReload(import('./dialog.js'));
    if (module) new module.BotsDialog(board.user).open();
  };
  const entry = element('button', { type: 'button', id: 'open-bots', onclick }, say('bots'));
  addToMenu('profile', entry);
  showIfUsable(entry, board, async () => {
    const mayAdd = board.settings.administrador || !(board.settings.robos_reservados || board.settings.visitante);
    // An owner must still be able to revoke a bot that predates the restriction.
    return board.proven && (mayAdd || (await read('bots')).bots.length);
  });
}
