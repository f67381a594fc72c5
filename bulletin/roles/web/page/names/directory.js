// @ts-check
// The display names of the board's users. Requests and addresses always use the user name.

/** @type {Map<string, string>} */
let displayNames = new Map();

/** @type {(() => void)[]} */
const listeners = [];

/** @param {() => void} listener Called after any display name has changed. */
export function onNamesChanged(listener) {
  listeners.push(listener);
}

/** @param {Record<string, string>} names The display name of every user who has one. */
export function setDisplayNames(names) {
  const entries = Object.entries(names);
  if (entries.length === displayNames.size && entries.every(([user, name]) => displayNames.get(user) === name)) return;
  displayNames = new Map(entries);
  for (const listener of listeners) listener();
}

/**
 * Returns the name under which a user is shown.
 * @param {string} user
 */
export const displayName = (user) => displayNames.get(user) ?? user;

/**
 * Returns the user name, followed by the display name if there is one. A mention may use either.
 * @param {string} user
 */
export const namesOf = (user) => [...new Set([user, displayName(user)])];
