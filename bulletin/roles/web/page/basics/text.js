// Texts and names: values in, values out.

import { collator } from './locale.js';

const characters = Intl.Segmenter && new Intl.Segmenter(); // it takes longer to make than to use; Firefox before 125 has none
/** The Latin letters that Unicode does not decompose. */
const PLAIN = { ł: 'l', ø: 'o', đ: 'd', ħ: 'h', ŧ: 't', ı: 'i', ß: 'ss', æ: 'ae', œ: 'oe', ð: 'd', þ: 'th' };
const UNDECOMPOSED = new RegExp(`[${Object.keys(PLAIN).join('')}]`, 'g');
/** A text without case and accents. */
export const fold = (name) =>
  name.normalize('NFD').replace(/\p{M}/gu, '').toLowerCase().replace(UNDECOMPOSED, (letter) => PLAIN[letter]);

/** The beginning of a text, without half an emoji at its end. */
export function beginning(text, length) {
  if (text.length <= length) return text;
  if (!characters) return [...text.slice(0, length + 1)].slice(0, -1).join(''); // this may cut a joined emoji
  return text.slice(0, characters.segment(text).containing(length).index);
}

/** A colour for a person: always the same angle on the colour wheel, in steps that look different. */
export function hue(name) {
  let sum = 7;
  for (const character of name) sum = (sum * 31 + character.codePointAt(0)) % 9973;
  return (sum % 12) * 30;
}

/**
 * @type {(name: string) => string[]} The words have no case or accents. Punctuation and symbols separate
 *   them.
 */
export const wordsOf = (name) => fold(name.normalize('NFKD')).replace(/\p{Cf}/gu, '').split(/[^\p{L}\p{N}]+/u).filter(Boolean);

/** Names in which a word begins with what was typed after an @. The name's punctuation need not be typed. */
export function complete(names, typed) {
  const start = ` ${fold(typed).replace(/’/g, "'")}`;
  const spellings = (name) => [
    fold(name).replace(/’/g, "'"),
    wordsOf(name).join(' '),
    fold(name).replace(/['’]/g, ''),
  ];
  return names
    .filter((name) => spellings(name).some((spelling) => ` ${spelling}`.includes(start)))
    .sort(collator.compare);
}

/**
 * The names to list: those that contain `filter`, in alphabetical order of what is shown(name) of them. If there are more than `most`, then those in
 * `important` come first, and `left` tells how many are missing.
 */
export function choose(names, filter, important, most, shown = (name) => name) {
  const part = fold(filter);
  let found = part ? names.filter((name) => fold(`${name} ${shown(name)}`).includes(part)) : [...names];
  const left = Math.max(0, found.length - most);
  if (left) found = [...found.filter(important), ...found.filter((name) => !important(name))].slice(0, most);
  return { names: found.sort((a, b) => collator.compare(shown(a), shown(b))), left };
}

