// @ts-check
// What people have chosen to show about themselves. The servers send none of it while profiles are off.

import { isBlockedUser } from './directory.js';
import { profileOf } from './teachers.js';

/**
 * The rule is that of `core/board/access/profiles.py`.
 * @param {import('../../state/store.js').Store} board
 */
export function hasProfiles(board, { politica: policy, perfis: choice, finalidade: purpose } = board.settings) {
  return board.supports('set_profile') && policy === 'convite' && (choice ? choice === 'ligados' : purpose === 'equipe');
}

/**
 * Returns a cached profile, unless the reader has blocked that person.
 * @type {(user: string) => Partial<Profile>}
 */
export const shownProfile = (user) => (!isBlockedUser(user) && profileOf(user)) || {};

/**
 * Whether a user is away now. This checks the clock, because no event says that an absence has ended.
 * @param {string} user
 */
export const isAway = (user) => (shownProfile(user).away_until ?? 0) > Date.now() / 1000;
