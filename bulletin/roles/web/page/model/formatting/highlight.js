// @ts-check
// Finds the words of a search in a text. The rules follow the board's, in core/board/reading/search.py.

import { formulaAround } from './formulas.js';

import { fold } from '../../basics/text.js';

/** Emoji, and scripts without spaces, in which every character counts as a word. */
const UNSPACED = String.raw`\p{So}\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Khmer}\p{sc=Lao}\p{sc=Myanmar}\p{sc=Thai}`;
const LETTER = String.raw`(?:(?![${UNSPACED}])[\p{L}\p{N}]\p{M}*)`;
const WORD = new RegExp(String.raw`\p{RI}{2}|[${UNSPACED}](?:[\p{M}\p{EMod}]|\u200d\p{So})*|${LETTER}+`, 'gu');
const QUOTE = /["“”„‟«»]/;
const LEAD = 60; // characters that are kept before the first hit

/** @typedef {{words: string[], isPrefix: boolean}} Phrase Adjacent words. With `isPrefix`, the last one may be the beginning of a word. */

/** @param {string} word */
const plain = (word) => fold(word.normalize('NFKD')).replace(/\p{EMod}/gu, '').replaceAll('ς', 'σ');

/**
 * Returns the phrases of a query, without its from: and in: filters.
 * @param {string} query
 * @param {{filtro: string}[]} filters The filters that the board found in it.
 * @returns {Phrase[]}
 */
export function searchTerms(query, filters = []) {
  const parts = filters.reduce((rest, { filtro }) => rest.replace(filtro, ' '), query).split(QUOTE);
  return parts.flatMap((part, index) => {
    const isQuoted = index % 2 === 1;
    const isClosed = isQuoted && index < parts.length - 1;
    return (isQuoted ? [part] : part.split(/\s+/)).flatMap((text) => {
      const words = (text.match(WORD) ?? []).map(plain);
      return words.length ? [{ words, isPrefix: !isClosed && words[words.length - 1].length > 1 }] : [];
    });
  });
}

/**
 * Splits a text into pieces that are hits, and pieces that are not.
 * @param {string} text
 * @param {Phrase[]} terms
 */
export function highlighted(text, terms) {
  const all = [...(terms.length ? text.matchAll(WORD) : [])].map(({ 0: word, index }) => ({ word: plain(word), from: index, to: index + word.length }));
  const pieces = [];
  let end = 0;
  for (const [at, { from }] of all.entries()) {
    const hits = terms.filter(({ words, isPrefix }) =>
      words.every((word, step) => (isPrefix && step === words.length - 1 ? all[at + step]?.word.startsWith(word) : all[at + step]?.word === word)));
    const to = Math.max(...hits.map(({ words }) => all[at + words.length - 1].to));
    if (to <= end) continue;
    pieces.push({ text: text.slice(end, from), hit: false }, { text: text.slice(Math.max(end, from), to), hit: true });
    end = to;
  }
  return [...pieces, { text: text.slice(end), hit: false }].filter((piece) => piece.text);
}

/**
 * Drops the beginning of a text if its first hit would be out of sight.
 * @param {string} text
 * @param {Phrase[]} terms
 */
export function fromFirstHit(text, terms) {
  const [first, second] = highlighted(text, terms);
  if (!second || first.hit) return text;
  const lines = first.text.split('\n');
  const line = lines[lines.length - 1];
  const blank = line.length > 2 * LEAD ? line.indexOf(' ', line.length - LEAD) + 1 || line.length : 0;
  const [start] = formulaAround(text, first.text.length - line.length + blank);
  return blank || lines.length > 2 ? `… ${text.slice(start)}` : text;
}
