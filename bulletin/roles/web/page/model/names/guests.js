// @ts-check
// Who is a guest, and where the board has any. A guest reads only the channels in which they have a role.

import { GUEST_NOTICE_SECONDS } from '../../basics/limits.js';
import { authorOf, profileOf } from './teachers.js';

/** @typedef {import('../../state/store.js').Store} Store */

/** @param {Post} post */
export const isByGuest = (post) => Boolean(authorOf(post)?.guest);

/** @param {number} [end] When a guest's access ends, in seconds since the epoch; or 0. */
export const hasEnded = (end = 0) => end > 0 && end <= Date.now() / 1000;

/** @param {number} [end] */
export const endsSoon = (end = 0) => end > 0 && !hasEnded(end) && hasEnded(end - GUEST_NOTICE_SECONDS);

/**
 * Whether a user is a guest whose access has ended.
 * @param {string} user
 */
export const isEndedGuest = (user) => hasEnded(profileOf(user)?.guest_until);

/** @param {Store} board */
export const admitsGuests = (board) => board.settings.politica === 'convite';

/**
 * Whether a private conversation has a guest on either side. It then needs a channel in common.
 * @type {(board: Store, name?: string) => boolean}
 */
export const involvesGuest = ({ settings, profiles }, name = '') =>
  name[0] === '@' && Boolean(settings.visitante || profiles.get(name.slice(1))?.guest);
