// @ts-check
// Sends the browser to the provider, and recognizes its return. `roles/web/sso.py` explains the steps.

import { Refused, write } from '../../api/ask.js';
import { noteSharedUse, wasEverShared } from '../../basics/shared-computer.js';
import { session } from '../../basics/storage.js';
import { requireCookies } from '../account/account.js';
import { takeLink } from '../entry/links.js';
import { say } from './sentences.js';

/**
 * What the tab remembers while the user is at the provider.
 * @typedef {object} Purpose
 * @property {string} [user] The account that is renewed, linked or reset.
 * @property {boolean} [links] Whether to ask for that account's password at once.
 * @property {string} [key] A reset link's key.
 * @property {string} [invite]
 */

const ATTEMPT = 'sso';

/**
 * @param {Purpose} purpose
 * @param {boolean} [prompts] Whether the provider should ask who it is, even if it has a session.
 */
export async function leaveForProvider(purpose, prompts = false) {
  requireCookies();
  // The provider's session may be that of the browser's previous user.
  const prompt = prompts || wasEverShared() || Boolean(purpose.key || purpose.links);
  const { url, state, page } = await write('sso_start', { prompt });
  if (new URL(page).href !== new URL('.', location.href).href) {
    // The provider returns to the board's own address, which has other cookies.
    const link = takeLink();
    location.assign(page + (link ? `#${link.kind}=${link.key}` : location.hash));
  } else if (session.set(ATTEMPT, JSON.stringify({ purpose, state, hash: location.hash }))) {
    noteSharedUse();
    location.assign(url);
  } else throw new Refused({ description: say('needsStorage') });
}

/**
 * Replaces the provider's response in the address with the place that was open, and returns that response.
 * @returns {{purpose: Purpose, grant: {state: string, code: string, iss?: string}}}
 */
export function takeResponse() {
  const { state, code, iss, error } = Object.fromEntries(new URLSearchParams(location.search));
  const attempt = JSON.parse(session.get(ATTEMPT) ?? 'null');
  session.remove(ATTEMPT);
  history.replaceState(null, '', location.pathname + (attempt?.hash ?? ''));
  // Unlike the cookie, this can't be planted from another subdomain.
  if (!state || state !== attempt?.state) throw new Refused({ description: say('foreign') });
  if (error === 'access_denied') throw new Refused({ description: say('denied') });
  if (error) throw new Refused({ description: say('providerError', { code: error.slice(0, 60) }) });
  return { purpose: attempt.purpose, grant: { state, code, iss } };
}
