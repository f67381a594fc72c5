// @ts-check
// Opens the list of files, which is loaded on demand.

import { orOfferReload } from '../../widgets/lazy.js';

/**
 * @param {import('../../state/store.js').Store} board
 * @param {import('./listing.js').Scope} scope
 * @param {(post: Post) => void} openPost
 */
export async function openFiles(board, scope, openPost) {
  const module = await orOfferReload(import('./dialog.js'));
  if (!module || document.querySelector('#file-list[open]')) return; // a slow load invites a second tap
  await new module.FilesDialog(board, scope, openPost).open();
}
