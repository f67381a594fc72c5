// @ts-check
// The links that let somebody in: #setup=KEY, #invite=KEY, #join=KEY and #reset=KEY.
// A key is a secret. It leaves the address bar at once, and is only ever sent in the body of a POST.

import { Refused, blockedAsOutage, insist, write } from '../../api/ask.js';
import { session } from '../../basics/storage.js';

/**
 * @typedef {object} Link
 * @property {'setup' | 'invite' | 'join' | 'reset'} kind
 * @property {string} key
 * @property {string} channel The channel that the same address would name. It opens if the link doesn't work.
 */

const PENDING = 'link'; // the tab keeps the link until it has been used, so that it survives a reload

/**
 * @param {string} hash
 * @returns {Link | null}
 */
export function parseLink(hash) {
  // The key ends at the first character that no key has: messengers add the full stop of a sentence to a link.
  const [, kind, key] = /^#(setup|invite|join|reset)=([\w-]*)/.exec(hash) ?? [];
  if (!kind) return null;
  let channel = hash.slice(1);
  try {
    channel = decodeURIComponent(channel);
  } catch {
    // typed by hand, with a bare %
  }
  return { kind: /** @type {Link['kind']} */ (kind), key, channel };
}

/** Moves a link out of the address bar, and returns it. Without one there, returns the tab's pending link, if any. */
export function takeLink() {
  if (parseLink(location.hash)) {
    session.set(PENDING, location.hash);
    history.replaceState(null, '', location.pathname);
  }
  return parseLink(session.get(PENDING) ?? '');
}

/** @param {string} key A pasted invitation. It may be a teacher's, which is accepted after the login. */
export const keepInvitation = (key) => session.get(PENDING) ?? session.set(PENDING, `#invite=${key}`);

export const dropLink = () => session.remove(PENDING);

/** Starts the page again without the pending link. */
export function declineLink() {
  dropLink();
  location.reload();
}

/**
 * Returns the board's answer to a query, or null if it refuses.
 * @type {import('../../api/ask.js').AskOrNull}
 */
export async function answerOrNull(operation, fields) {
  try {
    return await insist(() => write(operation, fields).catch(blockedAsOutage));
  } catch (error) {
    if (error instanceof Refused) return null;
    throw error;
  }
}

/**
 * Whether the link's address names a channel that the user may read.
 * @param {Pick<Link, 'channel'>} link
 * @param {string} [user]
 */
export const namesChannel = async ({ channel }, user) => Boolean(await answerOrNull('settings', { user, channel }));

/**
 * Returns what the board knows of a link, or null if the link doesn't work. `which` is the user of a reset link,
 * or the space of a join link.
 * @param {Link} link
 */
export async function checkLink({ kind, key }) {
  const answer = await answerOrNull('check_link', { key });
  return answer?.kind === kind ? answer : null;
}

/**
 * Makes the page start again when a link is opened in a tab that already shows it. Call this before anything else listens to `hashchange`.
 * @param {(channel: string) => boolean} isChannel
 */
export function restartOnLinks(isChannel) {
  addEventListener('hashchange', (event) => {
    const link = parseLink(location.hash);
    if (!link || isChannel(link.channel)) return;
    event.stopImmediatePropagation();
    location.reload();
  });
}
