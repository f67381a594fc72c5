// @ts-check
// The address of an attachment. People copy it, so it names nobody: a cookie says who is asking.

import { announceUser, local } from '../basics/storage.js';
import { path } from '../model/files.js';

/** The web roles of earlier releases ignore that cookie. Any of them may still run below this level. */
const COOKIE_LEVEL = 24;
const BOARD_LEVEL = 'level'; // stored, because the offline copy is shown before the board answers

let webRoleLevel = Infinity;

export const noteBoardLevel = (level = 0) => local.set(BOARD_LEVEL, `${level}`);

/** @param {string} build It begins with the newest level that the web role knows. */
export const noteWebRole = (build) => (webRoleLevel = parseInt(build, 10));

/** @type {(file: Attachment, user: string) => string} */
export function fileAddress(file, user) {
  const isCookieRead = Math.min(webRoleLevel, Number(local.get(BOARD_LEVEL))) >= COOKIE_LEVEL;
  return announceUser() === user && isCookieRead ? path(file) : `${path(file)}?user=${encodeURIComponent(user)}`;
}
