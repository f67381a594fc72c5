// @ts-check
// Finds people by user name or display name, ignoring case, accents and punctuation: for what is being typed,
// and for a pasted list.

import { fold, wordsOf } from '../../basics/text.js';
import { SEPARATOR, bare, readList } from './pasted-list.js';

const order = new Intl.Collator(undefined, { numeric: true });

/** @param {string} name One that has only symbols keeps them. */
const normal = (name) => wordsOf(name).join(' ') || fold(name).trim();

/** @param {string} name */
const wordsWithMarks = (name) =>
  name
    .normalize('NFKD')
    .toLowerCase()
    .replace(/\p{Cf}/gu, '')
    .match(/[\p{L}\p{N}][\p{L}\p{N}\p{M}]*/gu) ?? [];

/** @param {string} word The marks of other scripts stay: they are vowels, or change the consonant. */
const unaccented = (word) => word.replace(/[\u0300-\u036f]/g, '');

/**
 * Returns whether two names with the same letters can be one. People omit accents, but Hùng is not Hưng.
 * @param {string} one
 * @param {string} other
 */
function marksAgree(one, other) {
  const words = wordsWithMarks(other);
  return wordsWithMarks(one).every((word, index) => {
    const twin = words[index] ?? '';
    return word === twin || unaccented(word) === twin || word === unaccented(twin);
  });
}

export class PeopleFinder {
  /** @type {Map<string, {user: string, name: string}[]>} The names with each normal form. */
  #byName = new Map();
  /** @type {Map<string, Set<string>>} The users with each word in a name. */
  #byWord = new Map();
  #users;
  /** The users who have a separator in a name. */
  #listLike;
  #people;

  /** @param {{name: string, display_name?: string}[]} profiles */
  constructor(profiles) {
    this.#users = new Set(profiles.map(({ name }) => name));
    this.#listLike = new Set(
      profiles
        .filter(({ name, display_name: shown }) => SEPARATOR.test(`${name}${shown}`))
        .map(({ name }) => name),
    );
    this.#people = profiles.map(({ name: user, display_name: shown }) => {
      const names = [...new Set([user, shown || user].map(normal))];
      return {
        user,
        shown: shown || user,
        names,
        words: [
          ...new Set(
            [user, shown || user].flatMap((name) => [
              ...wordsOf(name),
              ...wordsOf(name.replace(/['’]/g, '')),
            ]),
          ),
        ],
      };
    }).sort((a, b) => order.compare(a.shown, b.shown));
    for (const { user, shown, words } of this.#people) {
      for (const name of new Set([user, shown])) {
        const key = normal(name);
        this.#byName.set(key, [...(this.#byName.get(key) ?? []), { user, name }]);
      }
      for (const word of words) this.#byWord.set(word, (this.#byWord.get(word) ?? new Set()).add(user));
    }
  }

  /**
   * Returns the users in whose names every typed word begins a word. Whole names come first, then those that begin so.
   * @param {string} typed
   */
  complete(typed) {
    const text = normal(bare(typed));
    const parts = wordsOf(text);
    const found = this.#people.filter(({ names, words }) =>
      parts.length
        ? parts.every((part) => words.some((word) => word.startsWith(part)))
        : names.some((name) => name.startsWith(text)),
    );
    const beginning = found.filter(({ names }) => names.some((name) => name.startsWith(text)));
    const exact = [typed.trim()].filter((name) => this.#users.has(name));
    const partial = [...beginning, ...found].map(({ user }) => user);
    return [...new Set([...exact, ...this.#called(typed), ...partial])];
  }

  /**
   * Returns the entries of a list, each with the users who have that whole name.
   * A part chooses nobody: the list's "Vieira" need not be the board's only Vieira.
   * @param {string} list
   * @returns {{entry: string, users: string[], isPartial: boolean}[]}
   */
  resolve(list) {
    const entries = readList(list, (name) => this.#called(name));
    return entries.map(({ entry, users }) => {
      const mayBeList = users.some((user) => entries.length === 1 || this.#listLike.has(user));
      const isPartial = !users.length && this.#withWords(wordsOf(entry)).length > 0;
      return { entry, users: mayBeList ? this.#withRivals(entry, users) : users, isPartial };
    });
  }

  /**
   * Adds the people whom an entry's parts fit, if all do. "Bia, Caio" may be two first names, whoever is
   * called that.
   * @param {string} entry
   * @param {string[]} users
   */
  #withRivals(entry, users) {
    const others = entry
      .split(SEPARATOR)
      .map((part) => this.#withWords(wordsOf(part)).filter((user) => !users.includes(user)));
    return others.length > 1 && others.every((found) => found.length)
      ? [...new Set([...users, ...others.flat()])]
      : users;
  }

  /**
   * Returns the users with this whole name. An exact user name wins only if it is one word, since anybody
   * can register a classmate's name as a list spells it: "1. VITORIA RAMOS".
   * @param {string} entry
   */
  #called(entry) {
    const readings = [entry.trim(), bare(entry)];
    const handle = readings.find((name) => this.#users.has(name) && !/\s/.test(name));
    if (handle) return [handle];
    const found = readings.flatMap((reading) =>
      (this.#byName.get(normal(reading)) ?? []).filter(({ name }) => marksAgree(name, reading)),
    );
    return [...new Set(found.map(({ user }) => user))];
  }

  /** @param {string[]} words */
  #withWords(words) {
    const [first = [], ...others] = words
      .map((word) => this.#byWord.get(word) ?? new Set())
      .sort((a, b) => a.size - b.size);
    return [...first].filter((user) => others.every((users) => users.has(user)));
  }
}
