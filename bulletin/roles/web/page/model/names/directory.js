// @ts-check
// The display names of the users who are cached. Requests and addresses always use the user name.

import { say } from '../../basics/sentences.js';
import { ANONYMOUS_USER } from './anonymous.js';
import { ERASED_USER } from './erased.js';
import { readable } from './readable.js';

/** Mentions of everybody. A user name takes precedence over them, but a display name or a removed user's name doesn't. */
const EVERYONE = ['all', 'todos', 'channel', 'here'];
const LIKE_EVERYONE = new RegExp(`^(?:${EVERYONE.join('|')})[^\\p{L}\\p{N}]*$`, 'iu');

/** @type {Set<string>} */
let removedUsers = new Set();

/** @type {Map<string, string>} */
let displayNames = new Map();

/** @type {Set<string>} */
let blockedUsers = new Set();

/** @param {string[]} users They are shown by their user names, which they can't change into a message. */
export function hideDisplayNames(users) {
  blockedUsers = new Set(users);
}

export const isBlockedUser = (/** @type {string} */ user) => blockedUsers.has(user);

/** @type {(() => void)[]} */
const listeners = [];

/** @param {() => void} listener Called after any display name has changed. */
export function onNamesChanged(listener) {
  listeners.push(listener);
}

/**
 * @param {Record<string, string>} names The display name of each user.
 * @param {Set<string>} removed The users who were removed from the board.
 */
export function setDisplayNames(names, removed = new Set()) {
  removedUsers = removed;
  const entries = Object.entries(names);
  if (entries.length === displayNames.size && entries.every(([user, name]) => displayNames.get(user) === name)) return;
  displayNames = new Map(entries);
  for (const listener of listeners) listener();
}

/**
 * @typedef {object} Lookup
 * @property {() => boolean} isPartial
 * @property {(user: string) => boolean} isUnknown
 * @property {(users: string[]) => Promise<void>} load
 */

/** @type {Lookup | undefined} */
let lookup;

/** @type {Set<string>} The users whom this page has shown, and whose erasure therefore concerns it. */
export const shownUsers = new Set();

/** @param {Lookup} source Provides the names that are not cached. */
export function lookUpNamesWith(source) {
  lookup = source;
}

/** @param {string[]} users Await this before showing names in a view that is drawn only once. */
export const loadNames = (users) => lookup?.load(users);

/** @param {string} user Whether `displayName` would need no request. */
export function hasName(user) {
  shownUsers.add(user);
  return !lookup?.isUnknown(user);
}

/**
 * Returns the name under which a user is shown. If it is not cached, the store signals `names` later.
 * @param {string} user
 */
export function displayName(user) {
  if (user === ANONYMOUS_USER && !displayNames.has(user)) return say('anonymousName');
  if (!hasName(user)) loadNames([user]);
  if (blockedUsers.has(user)) return readable(user);
  return readable(displayNames.get(user) ?? (user === ERASED_USER ? say('erasedName') : user));
}

/**
 * Returns the words that mention everybody on a board with these users.
 * @param {Iterable<string>} users
 */
export function everyoneWords(users) {
  const taken = new Set([...users].filter((user) => !removedUsers.has(user)).map((user) => user.toLowerCase()));
  return EVERYONE.filter((word) => !taken.has(word));
}

/** Whether the board may have users besides `knownUsers`. */
export const hasUnknownUsers = () => lookup?.isPartial() ?? false;

export const isRemovedUser = (/** @type {string} */ user) => removedUsers.has(user);

/** Returns the names of all known users. */
export const knownUsers = () => [...displayNames.keys()];

/**
 * Returns the names by which a user can be mentioned: the user name, followed by the display name if there is one.
 * @param {string} user
 */
export function namesOf(user) {
  const shown = displayNames.get(user) ?? user;
  const own = removedUsers.has(user) && LIKE_EVERYONE.test(user) ? [] : [user];
  return shown === user || LIKE_EVERYONE.test(shown) ? own : [...own, shown];
}

/** @param {string} user Returns the name that a completed mention has. */
export const nameToMention = (user) => namesOf(user).at(blockedUsers.has(user) ? 0 : -1);
