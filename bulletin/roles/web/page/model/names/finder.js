// @ts-check
// Finds people by user name or display name, ignoring case and accents: for what is being typed, and for a pasted list.

import { fold } from '../../basics/text.js';

export const SEPARATOR = /[,;\t\r\n]/;

const order = new Intl.Collator(undefined, { numeric: true });

/** @param {string} entry Lists come with quotes, bullets, numbers and invisible characters. */
const bare = (entry) => entry.replace(/\p{Cf}/gu, '').trim().replace(/^(?:[-*•]|\d+[.)])\s+/, '').replace(/^["'“]|["'”]$/g, '').trim().replace(/^@/, '');

/** @param {string} name */
const normal = (name) => fold(name).replace(/\p{Cf}/gu, '').replace(/\s+/g, ' ').trim();

/** @param {string} name A normal one. */
const wordsOf = (name) => name.split(/[ ._-]+/).filter(Boolean);

export class PeopleFinder {
  /** @type {Map<string, Set<string>>} The users with each name. */
  #byName = new Map();
  /** @type {Map<string, Set<string>>} The users with each word in a name. */
  #byWord = new Map();
  #users;
  #people;

  /** @param {{name: string, display_name?: string}[]} profiles */
  constructor(profiles) {
    this.#users = new Set(profiles.map(({ name }) => name));
    this.#people = profiles.map(({ name: user, display_name: shown }) => {
      const names = [...new Set([user, shown || user].map(normal))];
      return { user, shown: shown || user, names, words: [...new Set(names.flatMap(wordsOf))] };
    }).sort((a, b) => order.compare(a.shown, b.shown));
    /** @type {(table: Map<string, Set<string>>, key: string, user: string) => unknown} */
    const add = (table, key, user) => table.set(key, (table.get(key) ?? new Set()).add(user));
    for (const { user, names, words } of this.#people) {
      for (const name of names) add(this.#byName, name, user);
      for (const word of words) add(this.#byWord, word, user);
    }
  }

  /**
   * Returns the users in whose names every typed word begins a word. Whole names come first, then those that begin so.
   * @param {string} typed
   */
  complete(typed) {
    const text = normal(bare(typed));
    const parts = wordsOf(text);
    const found = this.#people.filter(({ words }) => parts.every((part) => words.some((word) => word.startsWith(part))));
    const beginning = found.filter(({ names }) => names.some((name) => name.startsWith(text)));
    return [...new Set([...this.#called(typed), ...[...beginning, ...found].map(({ user }) => user)])];
  }

  /**
   * Returns the entries of a list, each with the users whom it may mean.
   * Only whole words match: "Ana" must not let Anabela into a private channel.
   * @param {string} list
   * @returns {{entry: string, users: string[]}[]}
   */
  resolve(list) {
    const cells = list.split(/[\t\r\n]/).flatMap((cell) => (this.#called(cell).length ? [cell] : cell.split(SEPARATOR))); // a name may have a comma
    return cells.filter(bare).map((cell) => ({ entry: bare(cell), users: this.#meant(cell) }));
  }

  /**
   * @param {string} entry
   * @returns {string[]}
   */
  #meant(entry) {
    const exact = this.#called(entry);
    if (!exact.length) return this.#withWords(wordsOf(normal(bare(entry))));
    if (!SEPARATOR.test(entry)) return exact;
    // Somebody who calls themselves "bia, caio" must not take the place of these two.
    const others = entry.split(SEPARATOR).filter(bare).map((part) => this.#meant(part).filter((user) => !exact.includes(user)));
    return others.every((users) => users.length) ? [...new Set([...exact, ...others.flat()])] : exact;
  }

  /** @param {string} entry */
  #called(entry) {
    const user = [entry.trim(), bare(entry)].find((name) => this.#users.has(name));
    return user ? [user] : [...(this.#byName.get(normal(entry)) ?? this.#byName.get(normal(bare(entry))) ?? [])];
  }

  /** @param {string[]} words */
  #withWords(words) {
    const [first = [], ...others] = words.map((word) => this.#byWord.get(word) ?? new Set()).sort((a, b) => a.size - b.size);
    return [...first].filter((user) => others.every((users) => users.has(user)));
  }
}
