// @ts-check
// Finds the conversation to read next.

import { HOME } from '../../basics/address.js';

/** @typedef {import('../../state/store.js').Store} Store */

/** @type {(board: Store, name: string) => boolean} An archived space counts as read, as in the badges. */
export const isUnread = (board, name) => board.unread.count(name) > 0 && !board.isArchivedInSpace(name);

/**
 * Returns the next other conversation with unread posts, wrapping around, or else Home.
 * @param {Store} board
 * @param {string[]} listed The sidebar's conversations. Those that it hides come after them.
 * @param {string | undefined} current
 * @param {number} step 1 for down, or -1 for up.
 */
export function nextUnread(board, listed, current, step) {
  const names = [...new Set([...listed, ...board.unread.posts.keys()])];
  if (step < 0) names.reverse();
  const following = names.slice(names.indexOf(current ?? '') + 1);
  return [...following, ...names].find((name) => name !== current && isUnread(board, name)) ?? HOME;
}
