// @ts-check
// Who uses the board in this browser, and which board that is.

import { local, session } from '../basics/storage.js';

/** @param {string} user */
export const isKnown = (user) => local.get(`read/${user}`) !== null;

export const isAnybodyKnown = () => local.keys('read/').length > 0;

/** @param {string} user Is known from now on, until they log out. */
export const markKnown = (user) => isKnown(user) || local.set(`read/${user}`, 'null');

/** @type {(user: string) => string} The id of the board that their stored data belongs to, or ''. */
export const knownBoard = (user) =>
  session.get(`board-of-read/${user}`) ?? local.get(`board-of-read/${user}`) ?? '';

/** @param {string} user Whether their last load found too many people to cache them all. */
export const wasLargeBoard = (user) => local.get(`large-board/${user}`) !== null;

/** @type {(user: string, isLarge: boolean) => unknown} */
export const setLargeBoard = (user, isLarge) =>
  isLarge ? local.set(`large-board/${user}`, '') : local.remove(`large-board/${user}`);

/** @type {(user: string, id: string) => void} */
export const setKnownBoard = (user, id) => {
  for (const storage of [local, session]) storage.set(`board-of-read/${user}`, id);
};
