// @ts-check
// Filters a list of classes by what an administrator types.

import { fold, wordsOf } from '../basics/text.js';

/** @typedef {{folded: string, terms: string}} SearchText */

/** @type {(text: string) => string} People type a degree sign or an "o" for the ordinal sign. */
const foldOrdinals = (text) => fold(text.replace(/[º°]/g, 'o'));

/** @type {(text: string) => string} Puts blanks around each word and number: "7b" becomes " 7 b ". */
const termsOf = (text) => ` ${wordsOf(text.replace(/\d+/g, ' $& ')).join(' ')} `;

/** @type {(names: string[]) => SearchText} Prepares the names of a class and its teachers. */
export function searchText(names) {
  const folded = foldOrdinals(names.join('\n'));
  return { folded, terms: termsOf(folded) };
}

/**
 * Returns only the closest matches, because "Select all" acts on all of them.
 * @template Item
 * @param {Item[]} items
 * @param {string} typed
 * @param {(item: Item) => SearchText | undefined} textOf
 */
export function filterClasses(items, typed, textOf) {
  const words = foldOrdinals(typed).split(/\s+/).filter(Boolean);
  let found = items.filter((item) => words.every((word) => textOf(item)?.folded.includes(word)));
  /** @type {(form: keyof SearchText, part: string) => void} */
  const prefer = (form, part) => {
    const closer = found.filter((item) => textOf(item)?.[form].includes(part));
    if (closer.length) found = closer;
  };
  prefer('folded', words.join(' '));
  if (!/\d/.test(typed)) return found;
  // As substrings, the grade and the letter of "1º A" would find "11º A" and "1º Ano B" too.
  for (const word of words.filter((each) => /\d|^.$/.test(each))) prefer('terms', termsOf(word));
  return found;
}
