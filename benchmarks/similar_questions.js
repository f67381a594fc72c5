// @ts-check
// Measures the suggestions of similar questions: node benchmarks/similar_questions.js AIA-BDE_v2.1.txt
//
// The file is the AIA-BDE corpus by CISUC, University of Coimbra (github.com/NLP-CISUC/AIA-BDE). It has
// Portuguese questions (P), answers (R) that serve as details here, and people's paraphrases (VUC, VMT).

import { readFileSync } from 'node:fs';
import { argv } from 'node:process';

Object.defineProperty(globalThis, 'navigator', { value: { language: 'pt', languages: ['pt'] } });
const { QuestionIndex, SIMILAR } = await import('../bulletin/roles/web/page/model/similarity.js');

/** @typedef {{text: string, paraphrases: string[]}} Question */

/** @type {Question[]} */
const questions = readFileSync(argv[2], 'utf8').split(/^P:/m).slice(1).map((entry) => ({
  text: `${entry.split('\n', 1)[0]}\n${entry.match(/^R:(.*)/m)?.[1]}`,
  paraphrases: [...entry.matchAll(/^V(?:UC|MT):(.*)/gm)].map(([, text]) => text),
}));

/** @type {<T>(items: T[], test: (item: T) => unknown) => number} */
const percent = (items, test) => Math.round(1000 * items.filter(test).length / items.length) / 10;

/**
 * Each paraphrase is a query with a duplicate, and, with its question left out, a query without one.
 * @param {Question[]} earlier
 */
function measure(earlier) {
  const index = new QuestionIndex();
  for (const { text } of earlier) index.add(text);
  const results = earlier.flatMap(({ paraphrases }, own) => paraphrases.map((query) => {
    const best = index.rank(query).slice(0, 3);
    const scoreOf = (/** @type {boolean} */ isOwn) =>
      best.find(({ number }) => (number === own) === isOwn)?.score ?? 0;
    return { duplicate: scoreOf(true), other: scoreOf(false) };
  }));
  const others = results.map(({ other }) => other).sort((a, b) => b - a);
  return {
    queries: results.length,
    'top 3, %': percent(results, ({ duplicate }) => duplicate),
    'suggested, %': percent(results, ({ duplicate }) => duplicate >= SIMILAR),
    'without duplicate, %': percent(others, (score) => score >= SIMILAR),
    'threshold for 20 %': others[Math.floor(others.length / 5)].toFixed(3),
  };
}

const half = (/** @type {number} */ parity) => questions.filter((_, number) => number % 2 === parity);
console.table({ tuning: measure(half(0)), 'held out': measure(half(1)) });
