// @ts-check
// Tracks whether the login is on a shared computer, and then keeps its texts out of the browser's files.
// Deleting them at the logout would be too late: Chromium's storage, even `sessionStorage`, is a log on disk.

import { erase, holdInMemory, local } from './storage.js';

const CHOICE = 'shared'; // outlasts the login, so that it is preselected for the next person
const WAS_USED = 'shared-before'; // exists once a shared login was attempted
const LAST_INPUT = 'shared-last-input'; // exists during a shared login, for all its tabs
const BROWSER_SESSION = `bulletin-shared${location.port}=1`; // a cookie that ends with the browser
const IDLE_TIMEOUT_MS = 30 * 60_000;

/** The keys, up to the first slash, that reloads and other tabs need. None may hold a post's text. */
const STORED_KEYS = new Set([
  CHOICE, LAST_INPUT, 'name', 'read', 'positions', 'board-of-read', 'leaving', 'board-name', 'link',
  'last-reload', 'sso', 'silent', 'chimed', WAS_USED,
]);

let wasShared = false; // A suspended tab must not save its drafts after another tab has ended the login.

export const isShared = () => (wasShared ||= local.get(LAST_INPUT) !== null);

/** Whether the next login is to be a shared one. */
export const wantsShared = () => local.get(CHOICE) === 'yes';

/** If so, somebody else may have left a session at the single sign-on provider in this browser. */
export const wasEverShared = () => wantsShared() || local.get(WAS_USED) !== null;

/** Even a login that the board then refuses leaves a session at the provider. */
export const noteSharedUse = () => wantsShared() && local.set(WAS_USED, 'yes');
/** @param {boolean} wanted */
export const chooseShared = (wanted) => local.set(CHOICE, wanted ? 'yes' : 'no');

export const lastInput = () => Number(local.get(LAST_INPUT));
export const recordInput = () => local.set(LAST_INPUT, `${Date.now()}`);
export const idleMsLeft = () => IDLE_TIMEOUT_MS - Math.abs(Date.now() - lastInput());

/** Applies the choice to the login that has just succeeded. */
export function applySharedChoice() {
  wasShared = wantsShared();
  if (!wasShared) return local.remove(LAST_INPUT);
  noteSharedUse();
  document.cookie = `${BROWSER_SESSION}; SameSite=Lax`;
  recordInput();
}

/** Ends a shared login whose browser was closed or has been idle. Call it before reading the storage. */
export function expireSharedLogin() {
  const users = local.keys('read/').map((key) => key.slice('read/'.length));
  const isAlive = users.length && document.cookie.includes(BROWSER_SESSION) && idleMsLeft() > 0;
  if (lastInput() && !isAlive) {
    users.forEach(erase);
    local.remove(LAST_INPUT);
  }
  holdInMemory((/** @type {string} */ key) => isShared() && !STORED_KEYS.has(key.split('/')[0]));
}
