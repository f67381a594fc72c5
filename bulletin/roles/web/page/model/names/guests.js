// @ts-check
// Who is a guest, and where the board has any. A guest reads only the channels in which they have a role.

import { authorOf } from './teachers.js';

/** @typedef {import('../../state/store.js').Store} Store */

/** @param {Post} post */
export const isByGuest = (post) => Boolean(authorOf(post)?.guest);

/** @param {Store} board */
export const admitsGuests = (board) => board.settings.politica === 'convite';

/**
 * Whether a private conversation has a guest on either side. It then needs a channel in common.
 * @type {(board: Store, name?: string) => boolean}
 */
export const involvesGuest = ({ settings, profiles }, name = '') =>
  name[0] === '@' && Boolean(settings.visitante || profiles.get(name.slice(1))?.guest);
