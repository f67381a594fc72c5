// @ts-check
// A text's direction, ignoring mentions, channels and links, as in core/formatting/direction.py.

const EXAMINED_CHARACTERS = 1000;
const RTL = '[\\u05d0-\\u08ff\\ufb1d-\\ufdff\\ufe70-\\ufefc]';
const LETTER = new RegExp(`(${RTL})|[a-zA-Z\\xc0-\\u1fff\\u3040-\\ud7ff]`);
const REFERENCE = new RegExp(
  `@\\S+(?:(?: (?:d[aeo]s? )?[A-ZÀ-Þ][a-zß-ɏ]+){1,4}(?=[,:]?\\s${RTL}))?|(?:#|https?://|www\\.)\\S+`, 'g');

/** @param {string} text */
function firstStrong(text) {
  const letter = text.match(LETTER);
  return !letter ? 'auto' : letter[1] ? 'rtl' : 'ltr';
}

/**
 * Returns a value for `dir`. It is `auto` unless the text's first letter would mislead.
 * @param {string} text
 */
export function direction(text) {
  const head = text.slice(0, EXAMINED_CHARACTERS);
  const own = firstStrong(head.replace(REFERENCE, ''));
  return own === firstStrong(head) ? 'auto' : own;
}

/**
 * Prepends an invisible mark if plain text needs one to run in its direction.
 * @param {string} text
 */
export const withDirectionMark = (text) => ({ auto: '', ltr: '\u200e', rtl: '\u200f' })[direction(text)] + text;
