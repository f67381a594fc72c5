// @ts-check
// Decides why push can't work in a browser. No DOM.

/**
 * @typedef {object} Circumstances
 * @property {boolean} isSecure Whether the page came over HTTPS or from localhost.
 * @property {boolean} hasPushApi
 * @property {boolean} isIosBrowser Whether this is an iPhone or iPad, and the page was not opened from the home screen.
 * @property {boolean} hasPassword
 * @property {boolean} isBlocked Whether the user has denied the permission.
 */

/**
 * Returns the sentence's key for the obstacle to remove first, or null if there is none.
 * @param {Circumstances} circumstances
 */
export function obstacleTo({ isSecure, hasPushApi, isIosBrowser, hasPassword, isBlocked }) {
  if (!isSecure) return 'needsHttps';
  if (!hasPushApi) return isIosBrowser ? 'needsHomeScreen' : 'unsupported';
  if (!hasPassword) return 'needsPassword';
  return isBlocked ? 'blocked' : null;
}
