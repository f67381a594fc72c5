// @ts-check
// Turns #channel and #channel/12 in a post's text into links.

import { address } from '../../basics/address.js';
import { NAME_BYTES_MAX } from '../../basics/limits.js';
import { fold } from '../../basics/text.js';

export const NAME_MAX = NAME_BYTES_MAX; // characters
const SIGN = /(^|[\s([{"'“‘«„¿¡,;])#(?=[^\s#])/g; // no lookbehind: older Safaris have none
const WORD = /[\p{L}\p{M}\p{N}_]/u;

/** @typedef {{text: string, href?: string, code?: boolean, formula?: boolean, mention?: boolean}} Part A part of a line, as markup.js returns it. */

/** @type {(title: string, space: string) => string} */
export const withSpace = (title, space) => (space ? `${title} · ${space}` : title);

/** @typedef {[label: string, channel: string][]} Labels */

/** @type {(labels: Labels, spell: (label: string) => string) => Labels} */
const respelled = (labels, spell) => labels.map(([label, channel]) => [spell(label), channel]);

/** @type {(labels: Labels) => Labels} */
const withLowerCase = (labels) => [...respelled(labels, (label) => label.toLowerCase()), ...labels];

/**
 * Returns a lookup from what people may write after # to the channel's name: its name or title, also in lower case.
 * @param {Iterable<string>} channels
 * @param {Map<string, string>} titles
 * @param {Labels} siblings The bare titles in the text's space. They win over other channels' labels.
 */
export function channelLabels(channels, titles, siblings = []) {
  /** @type {Labels} */
  const exact = [...channels].flatMap((name) => [[titles.get(name) ?? name, name], [name, name]]);
  return new Map([...respelled(siblings, fold), ...withLowerCase(exact), ...withLowerCase(siblings)]);
}

/**
 * Finds the longest label with which a text begins. Labels may contain blanks.
 * @param {string} text
 * @param {Map<string, string>} labels
 */
function leadingChannel(text, labels) {
  for (let length = Math.min(NAME_MAX, text.length); length > 0; length -= 1) {
    if (WORD.test(text[length] ?? '')) continue;
    const label = text.slice(0, length);
    const name = labels.get(label) ?? labels.get(label.toLowerCase());
    if (name === undefined) continue;
    const [post = ''] = text.slice(length).match(/^\/[1-9]\d{0,14}\b/) ?? [];
    return { length: length + post.length, href: address(`#${name}`) + post };
  }
  return null;
}

/**
 * Splits a part at the names of known channels, which get an `href`.
 * @param {Part} part
 * @param {Map<string, string>} labels
 * @returns {Part[]}
 */
export function linkChannels(part, labels) {
  const { text } = part;
  if (part.href || part.code || part.formula || part.mention || !text.includes('#')) return [part];
  const result = [];
  let end = 0;
  for (const { 1: before, index } of text.matchAll(SIGN)) {
    const sign = index + before.length;
    const found = sign >= end && leadingChannel(text.slice(sign + 1, sign + 2 * NAME_MAX), labels);
    if (!found) continue;
    result.push({ ...part, text: text.slice(end, sign) });
    end = sign + 1 + found.length;
    result.push({ ...part, text: text.slice(sign, end), href: found.href });
  }
  return [...result, { ...part, text: text.slice(end) }].filter((each) => each.text);
}
