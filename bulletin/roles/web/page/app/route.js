// @ts-check
// Decides which screen the page's address opens.

import { HOME, address } from '../basics/address.js';
import { local } from '../basics/storage.js';
import { hasClasses, isTeam } from '../model/names/teachers.js';
import { resolveAddress } from '../state/address.js';

/** @typedef {import('../state/store.js').Store} Store */

const startKey = (/** @type {Store} */ board) => `last/${board.user}`;

/** @type {(board: Store, name?: string | null) => boolean} Before the load, any name may exist. */
const mayExist = (board, name) => Boolean(name && name !== HOME && (!board.ready || board.mayExist(name)));

/** @param {Store} board A school's head may be in no class, but only Home shows her what needs attention. */
const needsHome = (board) =>
  board.isInSpace || isTeam() || (hasClasses() && Boolean(board.settings.administrador));

/** @param {Store} board Before the board has answered, the last visit tells. */
const startsAtHome = (board) => (board.ready ? needsHome(board) : local.get(startKey(board)) === HOME);

/**
 * Stores where the next visit begins, so that it need not wait for the board.
 * @param {Store} board
 * @param {string} [name] The conversation that was just opened.
 */
export function rememberStart(board, name) {
  const start = startsAtHome(board) ? HOME : name;
  if (start) local.set(startKey(board), start);
}

/**
 * Members of a space or a team, and a school's administrators, begin at Home.
 * Others return to their last conversation.
 * On their first visit, they get unread announcements, or else the first channel with posts.
 * @param {Store} board
 */
function startScreen(board) {
  if (startsAtHome(board)) return HOME;
  const channels = board.namedChannels().map((channel) => `#${channel}`);
  const active = channels.filter((name) => !board.isArchived(name) && !board.isOutside(name.slice(1)));
  const announced = active.find((name) => board.announcements.has(name.slice(1)) && board.unread.count(name));
  const withPosts = active.find((name) => board.channels.get(name.slice(1)));
  return [local.get(startKey(board)), announced, withPosts, channels[0]]
    .find((name) => mayExist(board, name));
}

/**
 * Returns the screen to open, or null if only the board can tell. An empty address is filled in.
 * @param {Store} board
 * @returns {{name?: string, exists: boolean, isThreaded: boolean, chain?: number, post?: number} | null}
 */
export function destination(board) {
  // Only the board knows where the unread posts begin.
  if (!board.ready && !local.get(startKey(board))) return null;
  const addressed = location.hash === address(HOME) ? { name: HOME } : resolveAddress(location.hash, board);
  // A conversation may be called 'geral/12'.
  if (addressed?.post && !(addressed.name[0] === '#' ? board.ready : board.people.size > 0)) return null;
  const name = addressed?.name ?? startScreen(board);
  if (name && !addressed) history.replaceState(history.state, '', address(name));
  const exists = mayExist(board, name);
  const isThreaded = exists && board.isThreaded(name);
  // In a threaded channel, any post opens in its thread.
  const chain = (addressed?.chain || isThreaded) && name[0] === '#' ? addressed?.post : undefined;
  return { name, exists, isThreaded, chain, post: addressed?.chain && chain ? undefined : addressed?.post };
}
