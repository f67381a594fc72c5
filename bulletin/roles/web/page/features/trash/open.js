// @ts-check
// Opens the trash's dialogs, which are loaded on demand.

import { element } from '../../basics/dom.js';
import { say } from '../../basics/sentences.js';
import { orOfferReload } from '../../widgets/lazy.js';
import { addToMenu } from '../../widgets/menu.js';

/** @typedef {import('../../state/store.js').Store} Store */

const load = () => orOfferReload(import('./dialog.js'));

/** @param {Store} board Adds the menu entry. A name without a password owns nothing, and doesn't see it. */
export function offerTrash(board) {
  const onclick = async () => (await load())?.openTrash(board);
  const entry = element('button', { type: 'button', id: 'open-trash', hidden: true, onclick }, say('trash'));
  addToMenu('account', entry);
  board.onChange(() => (entry.hidden = !board.settings.senha));
}

/** @type {(board: Store, channel: string, done: () => unknown) => Promise<void>} */
export const askToTrash = async (board, channel, done) =>
  (await load())?.confirmTrashing(board, channel, done);
