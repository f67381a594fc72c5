// @ts-check
// Filters a list of classes by what an administrator types.

import { fold, wordsOf } from '../basics/text.js';

/** @typedef {{folded: string, terms: string}} SearchText */

/** @type {(text: string) => string[]} "7B", "7-B" and "7º B" all have the terms "7" and "b". */
const termsOf = (text) => wordsOf(text.replace(/[ºª]/g, ' ').replace(/\d+/g, ' $& '));

/** @type {(...terms: string[]) => string} */
const padded = (...terms) => ` ${terms.join(' ')} `;

/** @type {(names: string[]) => SearchText} Prepares the names of a class and its teachers. */
export const searchText = (names) => ({
  folded: fold(names.join('\n')),
  terms: names.map((name) => padded(...termsOf(name))).join('\n'),
});

/**
 * Returns only the closest matches, because "Select all" acts on all of them.
 * @template Item
 * @param {Item[]} items
 * @param {string} typed
 * @param {(item: Item) => SearchText | undefined} textOf
 */
export function filterClasses(items, typed, textOf) {
  const [words, terms] = [fold(typed).split(/\s+/).filter(Boolean), termsOf(typed)];
  /** @type {[keyof SearchText, string[]][]} A phrase is closer than its words in any order. */
  const attempts = [['folded', [words.join(' ')]], ['folded', words]];
  // As a substring, "1A" would find "Art 11A" too.
  if (/\d/.test(typed)) {
    attempts.unshift(['terms', [padded(...terms)]], ['terms', terms.map((term) => padded(term))]);
  }
  for (const [form, parts] of attempts) {
    const found = items.filter((item) => parts.every((part) => textOf(item)?.[form].includes(part)));
    if (found.length) return found;
  }
  return [];
}
