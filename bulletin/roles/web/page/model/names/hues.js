// @ts-check
// People's colours. A hash alone gives many of a dozen names the same one, so a team shares them out.

import { hue } from '../../basics/text.js';
import { hasUnknownUsers, isRemovedUser, knownUsers, onNamesChanged } from './directory.js';
import { isTeam } from './teachers.js';

const HUES = Array.from({ length: 12 }, (_, index) => 30 * index);
const SHARING_USERS_MAX = 120; // among more, a hash is as even, and sharing takes quadratic time

/**
 * Uses every hue once before any twice. Most users keep that of their hash, so a newcomer changes few.
 * @param {string[]} users
 * @returns {Map<string, number>}
 */
export function shareHues(users) {
  const hues = new Map();
  let waiting = users.length > SHARING_USERS_MAX ? [] : [...users].sort();
  while (waiting.length) {
    const free = new Set(HUES);
    for (const user of waiting) if (free.delete(hue(user))) hues.set(user, hue(user));
    waiting = waiting.filter((user) => !hues.has(user));
    for (const each of [...free].slice(0, waiting.length)) hues.set(waiting.shift(), each);
  }
  return hues;
}

/** @type {Map<string, number> | undefined} */
let shared;
onNamesChanged(() => (shared = undefined));

/** @param {string} user */
export function hueOf(user) {
  if (!isTeam() || hasUnknownUsers()) return hue(user);
  shared ??= shareHues(knownUsers().filter((each) => !isRemovedUser(each)));
  return shared.get(user) ?? hue(user);
}
