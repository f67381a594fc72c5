// @ts-check
// The display names of the board's users. Requests and addresses always use the user name.

/** @type {Map<string, string>} */
let displayNames = new Map();

/** @param {Record<string, string>} names The display name of every user who has one. */
export function setDisplayNames(names) {
  displayNames = new Map(Object.entries(names));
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
