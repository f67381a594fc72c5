// @ts-check
// Checks the label of a link written as [label](address). A label must never look like a different address.

import { NORMALIZED_CHARACTERS_MAX } from '../../basics/limits.js';

/** Characters that reorder text, so that a label would read differently from how it is checked. */
const BIDI_CONTROLS = /[\u202a-\u202e\u2066-\u2069]/;

/** The full stop, and what looks like one after NFKC normalization. */
const DOTS = /[\u00b7\u0660\u06d4\u06f0\u0701\u0702\u2219\u22c5\u2e31\u3002\u30fb\ua4f8\ua60e]/g;

/**
 * Finds the label in the text before an address.
 * @param {string} before
 * @returns {number} The index of the bracket that opens the label, or -1 if the text doesn't end with `[label](`.
 */
export function labelStart(before) {
  if (!before.endsWith('](')) return -1;
  let depth = 0;
  for (let index = before.length - 2; index >= 0 && before[index] !== '\n'; index -= 1) {
    if (before[index] === ']') depth += 1;
    else if (before[index] === '[') depth -= 1;
    if (depth === 0) return index;
  }
  return -1;
}

/**
 * Whether a label is safe to show for a link: it is visible, and names no host other than the link's.
 * @param {string} label As the reader sees it, without emphasis marks.
 * @param {URL} target
 */
export function isHonestLabel(label, target) {
  if ([...label].length > NORMALIZED_CHARACTERS_MAX || BIDI_CONTROLS.test(label)) return false;
  const visible = label.normalize('NFKC').replace(/[\p{Default_Ignorable_Code_Point}\p{M}]/gu, '').replace(DOTS, '.').toLowerCase();
  if (!visible.trim() || visible.includes('//')) return false;
  const words = visible.split(/[^\p{L}\p{N}.-]+/u);
  return words.filter(looksLikeHost).every((word) => withoutWww(word) === withoutWww(target.hostname));
}

/**
 * True for `example.org` and `10.0.0.1`, false for `v1.2.3` and `e.g.`.
 * @param {string} word
 */
const looksLikeHost = (word) => /[\p{L}\p{N}]\.\p{L}[\p{L}\p{N}]|\d\.\d{1,3}\.\d{1,3}\.\d/u.test(word);

/** @param {string} host */
const withoutWww = (host) => host.replace(/^www\./, '');
