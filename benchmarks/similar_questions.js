// @ts-check
// Measures the suggestions of similar questions: node benchmarks/similar_questions.js AIA-BDE_v2.1.txt
//
// The file is the AIA-BDE corpus by CISUC, University of Coimbra (github.com/NLP-CISUC/AIA-BDE). It has
// Portuguese questions (P), answers (R) that serve as details here, and people's paraphrases (VUC, VMT).
// It measures the tuning half. Once the constants are final, append "held-out" for the other half.

import { readFileSync } from 'node:fs';
import { argv } from 'node:process';

Object.defineProperty(globalThis, 'navigator', { value: { language: 'pt', languages: ['pt'] } });
const { QuestionIndex, suggest } = await import('../bulletin/roles/web/page/model/similarity.js');

/** @typedef {{text: string, paraphrases: string[]}} Question */

/** @type {Question[]} */
const questions = readFileSync(argv[2], 'utf8').split(/^P:/m).slice(1).map((entry) => ({
  text: `${entry.split('\n', 1)[0]}\n${entry.match(/^R:(.*)/m)?.[1]}`,
  paraphrases: [...entry.matchAll(/^V(?:UC|MT):(.*)/gm)].map(([, text]) => text),
}));

/** @type {<T>(items: T[], test: (item: T) => unknown) => number} */
const percent = (items, test) => Math.round(1000 * items.filter(test).length / items.length) / 10;

/** @param {Question[]} earlier */
function indexOf(earlier) {
  const index = new QuestionIndex();
  for (const { text } of earlier) index.add(text);
  return index;
}

/**
 * Each paraphrase is a query with a duplicate, and, with its question left out, a query without one.
 * @param {Question[]} earlier
 */
function ask(earlier) {
  const index = indexOf(earlier);
  return earlier.flatMap(({ paraphrases }, own) => {
    if (!paraphrases.length) return [];
    // Dropping the question from the ranking is not enough: its words would still affect the other scores.
    const others = indexOf(earlier.filter((_, number) => number !== own));
    return paraphrases.map((query) => {
      const ranked = index.rank(query);
      return {
        isTop: ranked.slice(0, 3).some(({ number, score }) => number === own && score),
        isSuggested: suggest(ranked).includes(own),
        isNeedless: suggest(others.rank(query)).length > 0,
      };
    });
  });
}

/**
 * @param {Question[]} earlier
 * @param {number} channels The questions are dealt out to this many.
 */
function measure(earlier, channels) {
  const results = Array.from({ length: channels }, (_, channel) =>
    ask(earlier.filter((_, number) => number % channels === channel))).flat();
  return {
    'questions per channel': Math.round(earlier.length / channels),
    queries: results.length,
    'top 3, %': percent(results, ({ isTop }) => isTop),
    'suggested, %': percent(results, ({ isSuggested }) => isSuggested),
    'without duplicate, %': percent(results, ({ isNeedless }) => isNeedless),
  };
}

const half = questions.filter((_, number) => number % 2 === Number(argv[3] === 'held-out'));
console.table([1, 10, 50].map((channels) => measure(half, channels)));
