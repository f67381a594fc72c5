// @ts-check
// The user's own name and avatar, and the menu's entries for their profile, whose dialogs load on demand.

import { element } from '../../basics/dom.js';
import { displayName, onNamesChanged } from '../../model/names/directory.js';
import { hasProfiles, isAway } from '../../model/names/profiles.js';
import { orOfferReload } from '../../widgets/lazy.js';
import { addToMenu, showIfUsable } from '../../widgets/menu.js';
import { paintAvatar } from '../../widgets/people/avatar.js';
import { say } from './sentences.js';

/**
 * Shows the user in the sidebar's footer, and adds the menu entries.
 * @param {import('../../state/store.js').Store} board
 * @param {() => unknown} refresh Reloads the display names.
 */
export function startProfile(board, refresh) {
  const { user } = board;
  const [face, name] = /** @type {NodeListOf<HTMLElement>} */ (document.querySelectorAll('#me .face, #me bdi'));
  const show = () => {
    paintAvatar(face, user);
    name.textContent = displayName(user);
  };
  show();
  onNamesChanged(show);
  /** @type {(id: string, dialog: 'editProfile' | 'editAbsence') => HTMLElement} */
  const entry = (id, dialog) => element('button', {
    type: 'button', id, onclick: async () => (await orOfferReload(import('./edit-profile.js')))?.[dialog](board, refresh),
  });
  const [edit, away] = [entry('display-name', 'editProfile'), entry('set-away', 'editAbsence')];
  addToMenu('profile', edit, away);
  showIfUsable(away, board, async () => {
    edit.textContent = say(hasProfiles(board) ? 'editProfile' : 'changeName');
    away.textContent = say(isAway(user) ? 'changeAbsence' : 'setAway');
    return hasProfiles(board);
  });
}
