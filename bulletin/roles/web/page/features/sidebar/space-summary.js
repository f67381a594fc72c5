// @ts-check
// Decides what a space's row counts, and which of its tabs it opens.

import { local } from '../../basics/storage.js';

/** @typedef {import('../../state/store.js').Store} Store */

/** @type {(board: Store, space: string) => string} */
const lastTabKey = ({ user }, space) => `tab/${encodeURIComponent(user)}/${space}`;

/** @type {(board: Store, name: string) => void} */
export const rememberTab = (board, name) => void local.set(lastTabKey(board, board.spaceOf(name)), name);

/** @type {(board: Store, name: string) => number} */
const unreadAnnouncements = (board, name) =>
  board.spaceOf(name) && board.announcements.has(name.slice(1)) ? board.unread.count(name) : 0;

/**
 * Counts unread mentions, private messages and announcements in spaces, each post once.
 * @param {Store} board
 * @param {string[]} names Conversations.
 */
export const countImportant = (board, names) =>
  names.reduce((sum, name) => sum + (unreadAnnouncements(board, name) || board.unread.calls(name)), 0);

/**
 * Returns the tab with unread announcements, or else the one that was open last, or else the first.
 * @param {Store} board
 * @param {string[]} tabs The conversations of one space.
 */
export function tabToOpen(board, tabs) {
  const last = local.get(lastTabKey(board, board.spaceOf(tabs[0])));
  return tabs.find((name) => unreadAnnouncements(board, name)) ?? (tabs.includes(last) ? last : tabs[0]);
}
