// @ts-check
// A group conversation is a private channel with a random name. People see the names of its members instead.

import { collator, language } from '../../basics/locale.js';
import { displayName } from './directory.js';
import { say } from './sentences.js';
import { shortNames } from './short.js';

const NAMED = 4; // more members than this are counted
const list = new Intl.ListFormat(language);

export const GROUP_ICON = 'M7.5 9.5a2.75 2.75 0 1 0 0-5.5 2.75 2.75 0 0 0 0 5.5zM2.5 16c0-2.4 2.2-4 5-4s5 1.6 5 4M12.8 4.2a2.7 2.7 0 0 1 0 5.1M14.8 12.5c1.6.6 2.7 1.8 2.7 3.5';

/**
 * Whether a channel has a name like those that the board gives to groups. Only the user's settings tell whether it is one.
 * @param {string} channel
 */
export const hasGroupName = (channel) => /^grupo-[0-9a-f]{12}$/.test(channel);

/** @param {string[]} users */
export const byDisplayName = (users) => [...users].sort((a, b) => collator.compare(displayName(a), displayName(b)));

/**
 * Returns a function that gives a group's title. Titles are often cut off, so they begin with the members who are in the fewest other groups.
 * @param {string[][]} groups The members of all the user's groups.
 * @param {string} me
 */
export function groupTitler(groups, me) {
  /** @type {Map<string, number>} */
  const memberships = new Map();
  for (const user of groups.flat()) memberships.set(user, (memberships.get(user) ?? 0) + 1);
  const short = shortNames([...memberships.keys()]);
  return (/** @type {string[] | undefined} */ members) => {
    if (!members) return say('group');
    const names = byDisplayName(members.filter((user) => user !== me))
      .sort((a, b) => (memberships.get(a) ?? 0) - (memberships.get(b) ?? 0))
      .map((user) => short.get(user) ?? displayName(user));
    if (names.length > NAMED) names.splice(NAMED - 1, Infinity, say('more', { count: names.length - NAMED + 1 }));
    if (names.length === 1) names.push(say('you')); // else it would look like the private conversation
    return list.format(names) || say('onlyYou');
  };
}
