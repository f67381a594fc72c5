// @ts-check
// The requests that fill the directory.

import { Unavailable, ignoreRefusal, insist, write } from '../api/ask.js';
import { coalesced } from '../basics/coalesced.js';
import { fold } from '../basics/text.js';
import { SMALL_BOARD_PEOPLE } from './directory.js';

/** @typedef {import('./store.js').Store} Store */

const LOOKUP_NAMES_MAX = 500;
/** A reply waits this long for the profiles of the people in it. After that, it shows user names at first. */
const LOOKUP_WAIT_MS = 1500;
/** The fields of replies that have user names to show. Those of reactions and votes are loaded on demand. */
const USER_FIELDS = new Set([
  'user', 'dst', 'creator', 'owner', 'mencoes', 'unreachable',
  'author', 'reporter', 'reviewers', 'dropped_guests', 'exposed_to_guests', 'staying_members',
]);

/** @type {(error: unknown) => undefined} For a request that the page can do without. */
export function ignoreFailure(error) {
  if (!(error instanceof Unavailable)) ignoreRefusal(error);
}

/**
 * Asks `find_people`.
 * @param {Store} store
 * @param {Requests.FindPeople} fields
 */
const askForPeople = ({ user }, fields) => write('find_people', { user, ...fields }, { board: '' });

/** @type {typeof askForPeople} Also caches the people. */
export const findPeople = (store, fields) => store.directory.fill(() => askForPeople(store, fields));

/**
 * Loads the people whom the user is likely to see.
 * @param {Store} store
 * @param {Replies.Profile[]} introduced Profiles that came during this load, and must stay. It is emptied.
 */
export async function loadNearPeople(store, introduced = []) {
  const { people, more } = await insist(() => askForPeople(store, { near: true, limit: SMALL_BOARD_PEOPLE }));
  const earlier = introduced.splice(0);
  store.setPeople(more ? [...earlier, ...people] : people, !more);
}

/**
 * A guest may only search among the people in sight, so their lists hold just whole names.
 * @param {Store} store
 * @param {string} entry
 */
async function findEntry(store, entry) {
  const { people } = await findPeople(store, { matching: entry, limit: SMALL_BOARD_PEOPLE });
  const exact = people.filter(({ name }) => name === entry);
  const named = people.filter(({ name, display_name: shown = '' }) => [name, shown].map(fold).includes(fold(entry)));
  return { entry, users: (exact.length ? exact : named).map(({ name }) => name) };
}

/**
 * Has the servers read a list of people to add. If they can't, a single cached user name still counts.
 * @param {Store} store
 * @param {string} text
 * @param {string[]} [nameColumns] The answer to an earlier reply's `name_columns`.
 * @returns {Promise<Omit<Replies.ClassListRead, 'people'>>}
 */
export async function readClassList(store, text, nameColumns) {
  const { user, directory } = store;
  try {
    if (store.settings.visitante) {
      const entries = text.split(/[,;\n]/).map((entry) => entry.trim()).filter(Boolean);
      return { entries: await Promise.all(entries.map((entry) => findEntry(store, entry))) };
    }
    return await directory.fill(() => write('read_class_list', { user, text, adding: true, name_columns: nameColumns }));
  } catch (error) {
    const entry = text.trim();
    if (/[\s,;]/.test(entry) || !directory.people.has(entry) || directory.removed.has(entry)) throw error;
    ignoreFailure(error);
    return { entries: [{ entry, users: [entry] }] };
  }
}

/** @type {(value: unknown, field?: string) => string[]} */
const usersIn = (value, field = '') => {
  if (typeof value === 'string') return USER_FIELDS.has(field) ? [value] : [];
  if (Array.isArray(value)) return value.flatMap((item) => usersIn(item, field));
  return Object.entries(value ?? {}).flatMap(([name, item]) => usersIn(item, name));
};

/** Looks up unknown and expired user names, in one request for all that were asked for together. */
export class NameLookup {
  /** @type {Set<string>} */
  #queued = new Set();

  /** @param {Store} store */
  constructor(store) {
    this.store = store;
  }

  isPartial = () => !this.store.directory.isComplete;

  /** @param {string} user */
  isUnknown = (user) => Boolean(user) && this.store.directory.isLive && this.store.directory.isUnknown(user);

  /** @param {string[]} users Settles when they are looked up, or that takes too long to wait for. */
  async load(users) {
    const { isLive, needsLookup } = this.store.directory;
    const wanted = users.filter((user) => user && isLive && needsLookup(user));
    if (!wanted.length) return;
    for (const user of wanted) this.#queued.add(user);
    const flushed = this.#flush();
    if (!wanted.some(this.isUnknown)) return; // expired entries serve until the reply comes
    await Promise.race([flushed, new Promise((resolve) => setTimeout(resolve, LOOKUP_WAIT_MS))]);
  }

  /** @param {object} reply Looks up the users in any reply, so that no view has to. */
  loadNamedIn(reply) {
    const hasProfiles = 'people' in reply || 'deliveries' in reply;
    return this.load(this.store.directory.isComplete || hasProfiles ? [] : usersIn(reply));
  }

  #flush = coalesced(async () => {
    const { store } = this;
    const users = [...this.#queued].filter(store.directory.needsLookup);
    this.#queued.clear();
    while (users.length) {
      const names = users.splice(0, LOOKUP_NAMES_MAX);
      const request = () => askForPeople(store, { names });
      await insist(() => store.directory.fill(request, names)).catch(ignoreRefusal);
    }
  });
}
