// @ts-check
// The requests that list the public channels, and that put people into them when joining is switched on.

import { insist, read, write } from '../api/ask.js';
import { fullProfile } from './directory.js';
import { findPeople } from './people-requests.js';

const RECENT_POSTS = 100;

/** Returns the public channels that are not archived. */
export async function fetchPublicChannels() {
  /** @type {Replies.PublicChannel[]} */
  const channels = [];
  for (let more = true; more;) {
    const page = await read('public_channels', { since: channels.at(-1)?.name });
    channels.push(...page.channels);
    more = page.more;
  }
  return channels;
}

/**
 * Makes the authors of a channel's latest posts its members.
 * @param {import('./store.js').Store} board
 * @param {string} channel
 */
export async function enrolRecentAuthors(board, channel) {
  const { messages } = await insist(() => read('history', { channel, limit: RECENT_POSTS }));
  const names = [...new Set(messages.filter((post) => !post.bot && !post.anonymous).map((post) => post.user))];
  if (!names.length) return;
  const { people } = await insist(() => findPeople(board, { names }));
  // A role would give a guest access, and the board refuses the whole batch for any of the others.
  const members = people.map(fullProfile)
    .filter((person) => person.has_password && !person.guest && !person.removed && !person.owner)
    .map((person) => person.name);
  if (members.length) await insist(() => write('set_roles', { user: board.user, space: channel, members }));
}
