// @ts-check
// The icon before a channel's name.

import { icon } from '../../basics/dom.js';
import { THREADS_SIGN } from '../../widgets/drawings.js';

/** @type {Record<string, string>} */
const SIGNS = {
  private: 'M5 9h10v7H5zM7 9V6.5a3 3 0 0 1 6 0V9',
  announcements: 'M3 8v4h3.5l8 3.5v-11l-8 3.5zM6.5 12l1 4.5M17.2 8.5v3',
  threads: THREADS_SIGN,
};

/**
 * Draws a channel's kind, and a lock if it is private. A space's channels need no lock, since all are.
 * @param {HTMLElement} sign
 * @param {import('../../state/store.js').Store} board
 * @param {string} channel
 * @returns {string[]} The keys of the sentences that say the same to a screen reader.
 */
export function showSign(sign, board, channel) {
  const kinds = [
    board.announcements.has(channel) ? 'announcements' : board.isThreaded(`#${channel}`) ? 'threads' : '',
    board.secret.has(channel) && !board.spaces.has(channel) ? 'private' : '',
  ].filter(Boolean);
  if (sign.dataset.kind !== kinds.join(' ')) {
    sign.dataset.kind = kinds.join(' ');
    sign.replaceChildren(...(kinds.length ? kinds.map((kind) => icon(SIGNS[kind])) : ['#']));
  }
  return kinds;
}
