// @ts-check
// Cuts a long post to the part that is shown before "Show all".

import { beginning } from '../../basics/text.js';
import { formulaAround } from './formulas.js';
import { linkMailAddresses } from './mail-links.js';
import { parts } from './markup.js';

/** Each block costs several elements, however short it is. */
const BLOCKS_MAX = 50;
const CHARACTERS_MAX = 3000;

/** @typedef {{kind: string, text: string, whole?: string}} Block `whole` is the text before it was cut. */

/**
 * Moves a cut to the start of the address that it would divide, since half an address leads somewhere else.
 * @param {string} text
 * @param {number} cut
 */
function outsideAddresses(text, cut) {
  let start = 0;
  // The parts of a typed block keep every character, so their lengths add up to offsets.
  for (const part of parts({ kind: 'typed', text }, '').flatMap(linkMailAddresses)) {
    if (start + part.text.length > cut) return part.href ? start : cut;
    start += part.text.length;
  }
  return cut;
}

/**
 * Returns the first blocks of a long text, or the same list if the text is short.
 * @param {Block[]} all
 * @returns {Block[]}
 */
export function shortened(all) {
  let left = CHARACTERS_MAX;
  const end = all.slice(0, BLOCKS_MAX).findIndex(({ text }) => (left -= text.length) < 0);
  if (end < 0) return all.length > BLOCKS_MAX ? all.slice(0, BLOCKS_MAX) : all;
  const last = all[end];
  const words = beginning(last.text, left + last.text.length).replace(/\s\S{0,200}$/, '');
  const [cut] = formulaAround(last.text, outsideAddresses(last.text, words.length));
  return [...all.slice(0, end), { ...last, text: last.text.slice(0, cut), whole: last.text }];
}
