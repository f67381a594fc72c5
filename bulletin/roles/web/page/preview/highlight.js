// @ts-check
// Finds the words of a search in a text, as the board does: by prefix, ignoring case and accents.

import { fold } from '../text.js';

const WORD = /[\p{L}\p{N}][\p{L}\p{M}\p{N}]*/gu;
const FILTER = /(^|\s)(?:from|in|de|em):(?:["“][^"”]*["”]|\S+)/giu;
const LEAD = 60; // characters that are kept before the first hit

/**
 * Returns the words of a query, without its from: and in: filters.
 * @param {string} query
 * @returns {string[]}
 */
export const searchTerms = (query) => (query.replace(FILTER, ' ').match(WORD) ?? []).map(fold);

/**
 * Splits a text into pieces that are hits, and pieces that are not.
 * @param {string} text
 * @param {string[]} terms
 */
export function highlighted(text, terms) {
  const pieces = [];
  let end = 0;
  for (const { 0: word, index } of terms.length ? text.matchAll(WORD) : []) {
    const folded = fold(word);
    if (!terms.some((term) => folded.startsWith(term))) continue;
    pieces.push({ text: text.slice(end, index), hit: false }, { text: word, hit: true });
    end = index + word.length;
  }
  return [...pieces, { text: text.slice(end), hit: false }].filter((piece) => piece.text);
}

/**
 * Drops the beginning of a text if its first hit would be out of sight.
 * @param {string} text
 * @param {string[]} terms
 */
export function fromFirstHit(text, terms) {
  const [first, second] = highlighted(text, terms);
  if (!second || first.hit) return text;
  const lines = first.text.split('\n');
  const line = lines[lines.length - 1];
  const blank = line.length > 2 * LEAD ? line.indexOf(' ', line.length - LEAD) + 1 || line.length : 0;
  const start = first.text.length - line.length + blank;
  return blank || lines.length > 2 ? `… ${text.slice(start)}` : text;
}
