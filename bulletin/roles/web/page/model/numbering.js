// @ts-check
// Compares the numbers in two questions. To trigrams, "exercício 4" and "exercício 5" are almost the same.

/** @typedef {{label: string, number: string}} Reference A number, and the word before it. */

/** A word and its numbers: "lista3", "ex. nº 2.1", "itens 3, 4 e 5". The 2 of "x^2" follows no word. */
const NUMBERED = /(^|\p{L}+)(?: n[.º°]+)?[ .,:#_-]*(\d+(?:(?:[./]|, ?| e | and )\d+)*)/gmu;

/**
 * @param {string} text Without accents and capitals.
 * @returns {Reference[]}
 */
export const referencesIn = (text) => [...text.matchAll(NUMBERED)].flatMap(([, label, numbers]) =>
  numbers.split(/[^\d.]+/).map((number) => ({ label, number: number.replace(/^0+\B/, '') })));

/** @type {(a: string, b: string) => boolean} Either may be an abbreviation, like "ex" or "p". */
const isSameLabel = (a, b) => a[0] === b[0] && (a.startsWith(b) || b.startsWith(a));

/** @type {(references: Reference[], sought: Reference) => boolean} */
const hasNumber = (references, sought) => references.some(({ number }) => number === sought.number);

/**
 * Counts the numbers and labels that a question shares with a draft. Returns null if its numbers differ.
 * @param {Reference[]} draft
 * @param {{title: Reference[], text: Reference[]}} question
 */
export function sharedNumbering(draft, { title, text }) {
  let shared = 0;
  for (const reference of draft) {
    // The title decides, because the details may mention another exercise.
    const alike = [title, text].map((all) => all.filter(({ label }) => isSameLabel(label, reference.label)))
      .find(({ length }) => length);
    if (hasNumber(alike ?? text, reference)) shared += alike ? 2 : 1;
    else if (alike || title.some((other) => !hasNumber(draft, other))) return null;
  }
  return shared;
}
