// @ts-check
// Opens the trash's dialogs, which are loaded on demand.

import { read } from '../../api/ask.js';
import { element } from '../../basics/dom.js';
import { say } from '../../basics/sentences.js';
import { orOfferReload } from '../../widgets/lazy.js';
import { addToMenu, showIfUsable } from '../../widgets/menu.js';

/** @typedef {import('../../state/store.js').Store} Store */

const load = () => orOfferReload(import('./dialog.js'));

/** @param {Store} board Adds the menu entry. Only administrators and teachers see an empty trash. */
export function offerTrash(board) {
  const onclick = async () => (await load())?.openTrash(board);
  const entry = element('button', { type: 'button', id: 'open-trash', onclick }, say('trash'));
  addToMenu('trash', entry);
  showIfUsable(entry, board, async () => {
    const { administrador: administers, convida: teaches } = board.settings;
    return board.proven && (administers || teaches || (await read('list_trash')).items.length);
  });
}

/** @type {(board: Store, channel: string, done: () => unknown) => Promise<void>} */
export const askToTrash = async (board, channel, done) =>
  (await load())?.confirmTrashing(board, channel, done);
