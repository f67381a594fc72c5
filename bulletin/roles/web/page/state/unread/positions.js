// @ts-check
// The user's read positions in conversations and threads, shared by all tabs through the browser's storage.

import { fromThreadKey, parsePlace } from '../../model/places.js';

/**
 * Positions merge by their maximum in this order, so an acknowledgement never hides later reading.
 * @typedef {[generation: number, seq: number, isSaved: boolean]} Position
 * @typedef {{get: (key: string) => string | null, set: (key: string, value: string) => unknown}} Storage
 * @typedef {[key: string, position: Position]} Entry
 */

/** @type {(a: Position, b: Position | undefined) => boolean} */
const outranks = (a, b) => !b || (a[0] - b[0] || a[1] - b[1] || Number(a[2]) - Number(b[2])) > 0;

/**
 * Reads the keys of format 18, which the cookie of a user without a password also restores.
 * @type {(user: string, storage: Storage) => Entry[]}
 */
const fromOldKeys = (user, storage) => {
  const [read, saved, lowered, threads] = ['', 'saved-', 'lowered-', 'threads-']
    .map((prefix) => JSON.parse(storage.get(`${prefix}read/${user}`) ?? 'null') ?? []);
  return [
    ...Object.entries(read).map(([name, seq]) =>
      [name, lowered.includes(name) ? [1, seq, false] : [0, seq, seq <= (saved[name] ?? 0)]]),
    ...threads.map((/** @type {[string, number]} */ [key, seq]) => [fromThreadKey(key), [0, seq, false]]),
  ];
};

export class Positions {
  /** @type {Map<string, Position>} By `placeKey`, the least recently changed first. */
  all = new Map();

  /**
   * @param {string} user
   * @param {Storage} storage
   * @param {(key: string, before: number, hasNewGeneration: boolean) => void} moved Called for each position
   *   whose `seq` changes, or whose generation rises because a post was marked as unread.
   */
  constructor(user, storage, moved) {
    this.key = `positions/${user}`;
    this.storage = storage;
    this.moved = moved;
    if (storage.get(this.key) === null) storage.set(this.key, JSON.stringify(fromOldKeys(user, storage)));
    this.all = this.#stored();
  }

  /** @type {(key: string) => Position} */
  get = (key) => this.all.get(key) ?? [0, 0, true];

  /** @type {(key: string) => number} */
  seq = (key) => this.get(key)[1];

  /** Returns the positions that the board lacks. Without a password, it never gets them. */
  unsaved() {
    return [...this.all].filter(([, [, , isSaved]]) => !isSaved)
      .map(([key, [generation, seq]]) => ({ key, generation, seq, ...parsePlace(key) }));
  }

  /** @param {Entry[]} entries */
  merge(entries) {
    this.#change(entries.filter(([key, position]) => outranks(position, this.all.get(key))));
  }

  /** @type {(key: string, seq: number) => void} The user has read up to here. */
  advance = (key, seq) => this.merge([[key, [this.get(key)[0], seq, false]]]);

  /**
   * Takes the board's word for the selected positions, even if it is lower or missing. Unsaved ones stay.
   * @param {Entry[]} entries
   * @param {(key: string) => boolean} selects
   */
  replace(entries, selects) {
    const told = new Map(entries);
    const outdated = [...this.all].filter(
      ([key, old]) => old[2] && selects(key) && outranks(old, told.get(key)),
    );
    this.#change(outdated.map(([key]) => [key, told.get(key)]));
    this.merge(entries);
  }

  /** @param {(key: string) => boolean} selects */
  remove(selects) {
    this.#change([...this.all.keys()].filter(selects).map((key) => [key, undefined]));
  }

  /** Merges what other tabs have stored. */
  reload() {
    const stored = this.#stored();
    const removed = [...this.all.keys()].filter((key) => !stored.has(key) && parsePlace(key).root !== undefined);
    this.#apply(removed.map((key) => [key, undefined]));
    this.#apply([...stored].filter(([key, position]) => outranks(position, this.all.get(key))));
  }

  clear() {
    this.all.clear();
    this.storage.set(this.key, '[]');
  }

  /** @returns {Map<string, Position>} */
  #stored() {
    return new Map(JSON.parse(this.storage.get(this.key) ?? '[]'));
  }

  /** @param {[string, Position | undefined][]} changes */
  #change(changes) {
    if (!changes.length) return;
    const stored = this.#stored();
    for (const [key, position] of changes) {
      const other = stored.get(key);
      if (position && other && !other[2] && outranks(other, position)) continue; // another tab has read on
      stored.delete(key);
      if (position) stored.set(key, position);
    }
    this.storage.set(this.key, JSON.stringify([...stored]));
    this.#apply(changes);
  }

  /** @param {[string, Position | undefined][]} changes */
  #apply(changes) {
    for (const [key, position] of changes) {
      const [generation, before] = this.get(key);
      this.all.delete(key);
      if (position) this.all.set(key, position);
      const hasNewGeneration = this.get(key)[0] > generation;
      if (this.seq(key) !== before || hasNewGeneration) this.moved(key, before, hasNewGeneration);
    }
  }
}
