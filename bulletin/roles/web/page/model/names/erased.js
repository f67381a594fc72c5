// @ts-check
// The event of an erasure has hashes in place of names; see `core/server/feed/people.py`.

/** Stands for the name of any erased person. */
export const ERASED_USER = '(erased)';

/** The read-only conversation with the user's messages to erased people. */
export const ERASED_CONVERSATION = `@${ERASED_USER}`;

const encoder = new TextEncoder();

/** @param {string} user Returns the 32-bit FNV-1a hash. */
const fingerprint = (user) =>
  encoder.encode(user).reduce((digest, byte) => Math.imul(digest ^ byte, 0x01000193), 0x811c9dc5) >>> 0;

/** @type {(users: Iterable<string>, event: {fingerprints: number[]}) => string[]} */
export const erasedAmong = (users, { fingerprints }) =>
  [...users].filter((user) => fingerprints.includes(fingerprint(user)));
