// @ts-check
// A text's direction, ignoring mentions, channels, links, code, ticks and acronyms, as in core/formatting/direction.py.

import { splitFormulas } from './formulas.js';

const EXAMINED_CHARACTERS = 1000;
const RTL = '[\\u05d0-\\u08ff\\ufb1d-\\ufdff\\ufe70-\\ufefc]';
const LETTER = new RegExp(`(${RTL})|[a-zA-Z\\xc0-\\u1fff\\u3040-\\ud7ff]`);
const REFERENCE = new RegExp(
  `@\\S+(?:(?: (?:d[aeo]s? )?[A-ZÀ-Þ][a-zß-ɏ]+){1,4}(?=[,:]?\\s${RTL}))?|(?:#|https?://|www\\.)\\S+`
  + '|`[^`]*`|[A-Z]{2,}|\\[[xX]\\]', 'g');
/** Ends the first clause. A quotation in another language may follow, as after 'Translate:'. */
const CLAUSE_END = /[\n:="?：？]/;

/** @param {string} text */
function firstStrong(text) {
  const letter = text.match(LETTER);
  return !letter ? 'auto' : letter[1] ? 'rtl' : 'ltr';
}

/** @param {string} line Returns 'rtl' if most words are right-to-left, or else the first word's direction. */
export function lineDirection(line) {
  const words = line.slice(0, EXAMINED_CHARACTERS).replace(REFERENCE, '').split(/\s/);
  const votes = words.map(firstStrong).filter((each) => each !== 'auto');
  return 2 * votes.filter((each) => each === 'rtl').length > votes.length ? 'rtl' : votes[0] ?? 'auto';
}

/**
 * Returns a value for `dir`. It is `auto` unless the text's first letter would mislead.
 * @param {string} text
 */
export function direction(text) {
  const head = text.slice(0, EXAMINED_CHARACTERS);
  const clauses = head.replace(REFERENCE, '').split(CLAUSE_END);
  const own = lineDirection(clauses.find((clause) => LETTER.test(clause)) ?? '');
  return own === firstStrong(head) ? 'auto' : own;
}

const MARKS = { auto: '', ltr: '\u200e', rtl: '\u200f' };
/** Matches an @ or # up to its name's first letter, unless a letter, digit or slash precedes it. */
const NAME_START = /(^|[^\p{L}\p{N}/])([@#][\d_]*\S)/gu;

/**
 * Prepends an invisible mark if plain text needs one to run in its direction.
 * @param {string} text
 */
export const withDirectionMark = (text) => MARKS[direction(text)] + text;

/**
 * Adds invisible marks that keep each @ and # before its name. Without a mark, "@ana" in an Arabic sentence
 * is shown as "ana@". Python has no such function, since people copy code from its mails.
 * @param {string} text
 */
export function withMarkedNames(text) {
  if (!new RegExp(RTL).test(text)) return text;
  const marked = (/** @type {string} */ piece) =>
    piece.replace(NAME_START, (_, before, start) => before + MARKS[firstStrong(start)] + start);
  return splitFormulas(text).map((piece, index) => (index % 2 ? piece : marked(piece))).join('');
}
