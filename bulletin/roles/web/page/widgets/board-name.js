// @ts-check
// The name that an administrator gave the board.

import { local } from '../basics/storage.js';

const KEY = 'board-name'; // stored, so that the page has the name before the board has answered

export const boardName = () => local.get(KEY) || 'BulletInBoard';

/**
 * Shows the board's name on the login screen and in the sidebar.
 * @param {string} [name] Empty if the board has none. The default is the last known name.
 */
export function showBoardName(name = local.get(KEY) ?? '') {
  if (name) local.set(KEY, name);
  else local.remove(KEY);
  for (const place of document.querySelectorAll('#board-name bdi, #login-form h1')) place.textContent = boardName();
}
