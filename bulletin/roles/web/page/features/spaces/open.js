// @ts-check
// Connects the buttons of spaces to their dialogs, which are loaded on demand.

import { find, icon } from '../../basics/dom.js';
import { orOfferReload } from '../../widgets/lazy.js';
import { connectSpaceDialogs, newSpaceButton, say } from '../../widgets/space-buttons.js';

/**
 * @typedef {import('../../state/store.js').Store} Store
 *
 * @typedef {object} Host
 * @property {Store} board
 * @property {() => Promise<unknown>} refresh Reloads the account and the channels.
 * @property {(name: string) => void} go Opens a conversation.
 */

/** @type {Host} */
let host;
/** @type {import('./dialog.js').SpaceDialog | undefined} */
let dialog;

async function loadDialog() {
  const module = await orOfferReload(import('./dialog.js'));
  return module && (dialog ??= new module.SpaceDialog(host));
}

/** @type {(board: Store, refresh: Host['refresh'], go: Host['go']) => void} */
export const offerSpaces = (board, refresh, go) => {
  host = { board, refresh, go };
  connectSpaceDialogs({
    open: async (space) => (await loadDialog())?.open(space),
    askToCreate: async () => (await loadDialog())?.askToCreate(),
    askToRemove: async (space, users) => (await loadDialog())?.askToRemove(space, users),
    askToMove: async (channel) => (await orOfferReload(import('./move.js')))?.askToMove(board, channel),
  });
  const shortcut = Object.assign(newSpaceButton('new-space', 'newSpace'), { hidden: true });
  const label = /** @type {Text} */ (shortcut.firstChild);
  shortcut.prepend(icon('M10 4v12M4 10h12'));
  find('muted-channels')?.after(shortcut);
  // Everybody else finds it under "New channel".
  board.onChange(() => {
    shortcut.hidden = !board.settings.administrador && !board.settings.convida;
    if (label.data !== say('newSpace')) label.data = say('newSpace'); // it depends on the board's purpose
  });
};
