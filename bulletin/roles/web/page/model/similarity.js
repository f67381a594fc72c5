// @ts-check
// Ranks earlier questions by how much they resemble a draft: BM25 over trigrams, which need no stemmer.
// `benchmarks/similar_questions.js` measures the constants' effect.

import { fold } from '../basics/text.js';

const SATURATION = 0.5;
const LENGTH_WEIGHT = 0.75;
const TEXT_LENGTH_MAX = 500;
/** Counts as further trigrams of the draft that nothing matches, so that a common word or two is too little. */
const UNMATCHED_TRIGRAMS = 4;
/** Among few questions, many trigrams are unknown without being rare. */
const UNKNOWN_WEIGHT = 0.5;
/** The lowest score of a question that is worth suggesting. */
export const SIMILAR = 0.78;

/** Words that introduce a question, and say nothing of its topic. */
const FILLERS = /\b(duvidas?|pergunta|sobre|ajuda|alguem|sabe|como|prof|question|about|help|anyone|how)\b/g;

/**
 * Counts a text's trigrams. 'Lista3' has ' li', 'lis', 'ist', 'sta', 'ta ' and ' 3 '.
 * @param {string} text
 */
function trigramsOf(text) {
  /** @type {Map<string, number>} */
  const counts = new Map();
  for (const word of fold(text.slice(0, TEXT_LENGTH_MAX)).match(/\p{L}+|\p{N}+/gu) ?? []) {
    for (let start = 0; start < word.length; start += 1) {
      const trigram = ` ${word} `.slice(start, start + 3);
      counts.set(trigram, (counts.get(trigram) ?? 0) + 1);
    }
  }
  return counts;
}

class TextIndex {
  /** @type {Map<string, [text: number, count: number][]>} */
  #postings = new Map();
  /** @type {number[]} */
  #lengths = [];

  /** @param {string} text */
  add(text) {
    const counts = trigramsOf(text);
    for (const [trigram, count] of counts) {
      if (!this.#postings.has(trigram)) this.#postings.set(trigram, []);
      this.#postings.get(trigram)?.push([this.#lengths.length, count]);
    }
    this.#lengths.push(counts.size);
  }

  /**
   * Returns each text's score as a share of the highest possible one, so that one threshold suits all queries.
   * @param {string} query
   */
  scores(query) {
    const lengths = this.#lengths;
    const meanLength = lengths.reduce((sum, length) => sum + length, 0) / lengths.length;
    const rarityOf = (/** @type {number} */ texts) => Math.log(1 + lengths.length / Math.max(1, texts));
    const scores = lengths.map(() => 0);
    let highest = UNMATCHED_TRIGRAMS * rarityOf(0);
    for (const trigram of trigramsOf(fold(query).replace(FILLERS, '')).keys()) {
      const postings = this.#postings.get(trigram) ?? [];
      const rarity = rarityOf(postings.length);
      highest += postings.length ? rarity : rarity * UNKNOWN_WEIGHT;
      for (const [text, count] of postings) {
        const damping = SATURATION * (1 - LENGTH_WEIGHT + LENGTH_WEIGHT * lengths[text] / meanLength);
        scores[text] += rarity * count / (count + damping);
      }
    }
    return scores.map((score) => score / highest);
  }
}

export class QuestionIndex {
  #titles = new TextIndex();
  #texts = new TextIndex();

  /** @param {string} text A question, whose first line is its title. Questions are numbered from 0. */
  add(text) {
    this.#titles.add(text.split('\n', 1)[0]);
    this.#texts.add(text);
  }

  /**
   * Returns all questions, the most similar first.
   * @param {string} draft
   */
  rank(draft) {
    const ofTexts = this.#texts.scores(draft);
    return this.#titles.scores(draft).map((score, number) => ({ number, score: score + ofTexts[number] }))
      .sort((a, b) => b.score - a.score);
  }
}
