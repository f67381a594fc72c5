// @ts-check
// Short forms of display names, for places that list several people in little room.

import { displayName } from './directory.js';

/**
 * Returns the first name, the first with the last, and the full name. An abbreviation such as "Prof." stays with the word after it.
 * @param {string} name
 */
function forms(name) {
  const [first, ...rest] = name.match(/(?:\S+\.\s+)*\S+/g) ?? [name];
  return [...new Set([first, [first, ...rest.slice(-1)].join(' '), name])];
}

/**
 * Returns for each user the shortest form of their name that none of the others shares.
 * @param {string[]} users
 */
export function shortNames(users) {
  const candidates = new Map(users.map((user) => [user, forms(displayName(user))]));
  /** @type {Map<string, number>} */
  const uses = new Map();
  for (const form of [...candidates.values()].flat()) uses.set(form, (uses.get(form) ?? 0) + 1);
  return new Map([...candidates].map(([user, own]) => [user, own.find((form) => uses.get(form) === 1) ?? displayName(user)]));
}
