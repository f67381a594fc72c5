// @ts-check
// Finds the words of a search in a text. The rules follow the board's, in core/board/reading/search.py.

import { formulaAround } from './formulas.js';

import { fold } from '../../basics/text.js';

/** Emoji, and scripts without spaces, in which every character counts as a word. */
const UNSPACED = String.raw`\p{So}\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Khmer}\p{sc=Lao}\p{sc=Myanmar}\p{sc=Thai}`;
const LETTER = String.raw`(?:(?![${UNSPACED}])[\p{L}\p{N}]\p{M}*)`;
const WORD = new RegExp(String.raw`\p{RI}{2}|[${UNSPACED}](?:[\p{M}\p{EMod}]|\u200d\p{So})*|${LETTER}+`, 'gu');
const QUOTE = /["“”„‟«»]/;
const LEAD = 24; // characters that are kept before the first hit: at most two of a preview's three lines, however narrow
const SHORT_BEGINNING = new RegExp(String.raw`^[^\n${UNSPACED}]{0,40}$`, 'u'); // narrow letters need no more room

/** @typedef {{words: string[], isPrefix: boolean}} Phrase Adjacent words. With `isPrefix`, the last one may be the beginning of a word. */

/** @param {string} word */
const plain = (word) => fold(word.normalize('NFKD')).replace(/\p{EMod}/gu, '').replaceAll('ς', 'σ');

/**
 * Removes a filter where the board finds one: at the beginning of a word, outside quotation marks.
 * @param {string} query
 * @param {{filtro: string}} filter
 */
function withoutFilter(query, { filtro }) {
  const literal = filtro.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');
  const pattern = new RegExp(`(${QUOTE.source}[^]*?${QUOTE.source})|(?:^|\\s)${literal}(?=$|\\s|${QUOTE.source})`, 'g');
  return query.replace(pattern, (_, quotation) => quotation ?? ' ');
}

/**
 * Returns the phrases of a query, without its filters and exclusions.
 * @param {string} query
 * @param {{filtro: string}[]} filters The filters that the board found in it.
 * @returns {Phrase[]}
 */
export function searchTerms(query, filters = []) {
  const parts = filters.reduce(withoutFilter, query).split(QUOTE);
  return parts.flatMap((part, index) => {
    const isQuoted = index % 2 === 1;
    const isClosed = isQuoted && index < parts.length - 1;
    return (isQuoted ? [part] : part.split(/\s+/)).flatMap((text) => {
      const words = (text.match(WORD) ?? []).map(plain);
      return words.length ? [{ words, isPrefix: !isClosed && words[words.length - 1].length > 1 }] : [];
    });
  });
}

/** @type {(word: string) => string} Returns the digits of a number or a time: 9h and 09h00 are 900. */
const digitsOf = (word) => word.replace(/^0?(\d\d??)(?:h?(\d\d)(?:min|m|hs?)?|hr?s?)$/, (_, hour, minutes = '00') => hour + minutes);

/**
 * Returns the end of the words from `at` on that spell a sought number in other groups, or 0.
 * @param {{word: string, to: number}[]} all
 * @param {number} at
 * @param {string[]} numbers
 */
function numberEnd(all, at, numbers) {
  let joined = '';
  for (const { word, to } of all.slice(at, at + 5)) {
    joined += word;
    if (!/^\d/.test(word)) break;
    if (numbers.includes(digitsOf(joined))) return to;
  }
  return 0;
}

/**
 * Splits a text into pieces that are hits, and pieces that are not.
 * @param {string} text
 * @param {Phrase[]} terms
 */
export function highlighted(text, terms) {
  const all = [...(terms.length ? text.matchAll(WORD) : [])].map(({ 0: word, index }) => ({ word: plain(word), from: index, to: index + word.length }));
  const numbers = [...terms, { words: terms.flatMap(({ words }) => words) }].map(({ words }) => digitsOf(words.join('')))
    .filter((each) => /^\d{3,}$/.test(each));
  const pieces = [];
  let end = 0;
  for (const [at, { from }] of all.entries()) {
    const hits = terms.filter(({ words, isPrefix }) =>
      words.every((word, step) => (isPrefix && step === words.length - 1 ? all[at + step]?.word.startsWith(word) : all[at + step]?.word === word)));
    const to = Math.max(...hits.map(({ words }) => all[at + words.length - 1].to), numbers.length && numberEnd(all, at, numbers));
    if (to <= end) continue;
    pieces.push({ text: text.slice(end, from), hit: false }, { text: text.slice(Math.max(end, from), to), hit: true });
    end = to;
  }
  return [...pieces, { text: text.slice(end), hit: false }].filter((piece) => piece.text);
}

/** @type {(text: string) => string} */
const unescaped = (text) => text.replace(/(?:%[\da-f]{2})+/gi, (escapes) =>
  new TextDecoder().decode(Uint8Array.from(escapes.slice(1).split('%'), (hex) => parseInt(hex, 16))));

/**
 * Drops the beginning of a text if its first hit could be out of sight. Decodes percent escapes if they hide the hit.
 * @param {string} typed
 * @param {Phrase[]} terms
 */
export function fromFirstHit(typed, terms) {
  let text = typed;
  let [first, second] = highlighted(typed, terms);
  if (!second && !first?.hit && typed.includes('%')) {
    text = unescaped(typed);
    [first, second] = highlighted(text, terms);
    if (!second && !first?.hit) return typed;
  }
  if (!second || first.hit || SHORT_BEGINNING.test(first.text)) return text;
  const line = first.text.slice(first.text.lastIndexOf('\n') + 1);
  const lead = line.length > LEAD ? [...line].slice(-LEAD).join('').replace(/^\S{0,10} /, '') : line;
  const cut = first.text.length - lead.length;
  const [start, end] = formulaAround(text, cut);
  const from = first.text.length - start <= LEAD ? start : end <= first.text.length ? end : cut;
  return from ? `… ${text.slice(from)}` : text;
}
