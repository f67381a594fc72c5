// @ts-check
// Flags from a user's previous visit, which decide what the page may do before it has loaded the board.

import { local } from '../basics/storage.js';

/** @param {string} name */
const storedFlag = (name) => ({
  /** @type {(user: string) => boolean} */
  get: (user) => local.get(`${name}/${user}`) !== null,
  /** @type {(user: string, value: boolean) => unknown} */
  set: (user, value) => (value ? local.set(`${name}/${user}`, '') : local.remove(`${name}/${user}`)),
});

/** Whether the board had too many people to cache them all. */
export const wasLargeBoard = storedFlag('large-board');

/** Whether the user had blocked anybody. */
export const hadBlocks = storedFlag('has-blocks');
