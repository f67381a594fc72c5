// @ts-check
// Loads the dialog of a handle when it is first needed.

import { orOfferReload } from '../../widgets/lazy.js';

/**
 * @param {import('../../state/store.js').Store} board
 * @param {string} name
 */
export async function openHandle(board, name) {
  (await orOfferReload(import('./dialog.js')))?.showHandle(board, name);
}
