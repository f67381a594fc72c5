// @ts-check
// Completes a name on the servers while it is typed, unless the directory holds everybody.

import { pause } from '../api/ask.js';
import { coalesced } from '../basics/coalesced.js';
import { findPeople, ignoreFailure } from './people-requests.js';

const DEBOUNCE_SECONDS = 0.1;

export class PeopleSearch {
  /** @type {string[]} The users in the latest reply, the best first. They are in the directory. */
  found = [];
  /** @type {Promise<unknown> | null} Settles when the current text is answered. */
  pending = null;
  /** @type {{matching: string, channel?: string} | null} */
  #query = null;
  /** @type {string | null} A text whose matches are all cached, like those of any longer text. */
  #exhausted = null;
  #hasFailed = false;
  #generation = 0;

  /**
   * @param {import('./store.js').Store} store
   * @param {number} limit
   * @param {() => void} answered
   */
  constructor(store, limit, answered, onlyReachable = false) {
    this.store = store;
    this.limit = limit;
    this.answered = answered;
    this.onlyReachable = onlyReachable;
  }

  /** Whether only the users in `found` count, because the contact rule puts others out of reach. */
  get isFiltered() {
    return this.onlyReachable && this.store.isRestricted;
  }

  /** Whether the directory has everybody who matches the current text. */
  get isExhaustive() {
    if ((this.store.directory.isComplete && !this.isFiltered) || !this.#query) return true;
    return this.#exhausted !== null && this.#query.matching.startsWith(this.#exhausted);
  }

  /** Why the directory may lack people who match, as a key of the picker's sentences; or null. */
  get gap() {
    if (this.isExhaustive) return null;
    return this.pending ? 'searching' : this.#hasFailed ? 'noSearch' : this.found.length ? 'typeMore' : null;
  }

  /**
   * @param {string | null} matching Null ends the search.
   * @param {string} [channel] Its members come first.
   */
  update(matching, channel) {
    const { generation } = this.store.directory;
    // A reset has evicted the matches.
    if (generation !== this.#generation) this.#query = this.#exhausted = null;
    this.#generation = generation;
    if (matching === this.#query?.matching && channel === this.#query.channel) return;
    this.#query = matching === null ? null : { matching, channel };
    if (!this.#query) [this.found, this.#exhausted] = [[], null];
    this.pending = this.isExhaustive ? null : this.#ask();
  }

  #ask = coalesced(async () => {
    await pause(DEBOUNCE_SECONDS);
    const query = this.#query;
    if (!query || !this.pending) return;
    const fields = { ...query, limit: this.limit, ...(this.isFiltered && { reachable: true }) };
    const reply = await findPeople(this.store, fields).catch(ignoreFailure);
    if (!this.#query) return;
    this.found = reply?.people.map(({ name }) => name) ?? [];
    this.#hasFailed = !reply;
    // Punctuation alone is matched literally, but ignored before a word.
    const hasWord = /[\p{L}\p{N}]/u.test(query.matching);
    if (hasWord && reply && !reply.more) this.#exhausted = query.matching;
    else if (this.isFiltered) this.#exhausted = null; // `found` no longer has those matches
    if (query === this.#query || this.isExhaustive) this.pending = null;
    this.answered();
  });
}
