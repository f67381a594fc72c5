// @ts-check
// Compares the numbers in two questions. To trigrams, "exercício 4" and "exercício 5" are almost the same.

/** @typedef {{label: string, numbers: string[]}} Reference A label is a key of `KINDS`, or any other word. */

/**
 * The words for things that a course numbers. Only their numbers rule a question out:
 * "grupo de 3?" answers "grupo de 4?", but "lista 3" doesn't answer "lista 4".
 */
const KINDS = new Map(Object.entries({
  exercise: /^(ex|exs|exe|exer\w*|q|quest|questao|questoes|questions?|problema?s?)$/,
  list: /^(l|lista?s?|homework|hw|sheet)$/,
  exam: /^(p|provas?|av|avaliacao|exam|quiz)$/,
  assignment: /^(t|tp|ep|trab|trabalho|atividade|tarefa|projeto|assignment|project)$/,
  lab: /^(lab|laboratorio|roteiro|pratica)$/,
  chapter: /^(cap|capitulos?|unidade|modulo|chapters?|unit)$/,
  page: /^(pg|pag|paginas?|pages?)$/,
}));

const MATCH_WEIGHT = { sameLabel: 2, otherLabel: 0.5 };

const ORDINAL_STEMS = ['primeir', 'segund', 'terceir', 'quart', 'quint', 'sext'];
/** "terceira lista", "3ª lista" or "3a lista". In "ex 2a lista 5", the word has a number of its own. */
const ORDINAL =
  new RegExp(`\\b(\\d+|${ORDINAL_STEMS.join('|')})[aoªº°] ([a-z]+)\\b(?! \\d+\\b(?![ªº°]))`, 'g');
/** A word and its numbers: "lista3", "ex. nº 2.1", "itens 3, 4 e 5". The 2 of "x^2" follows no word. */
const NUMBERED = /(^|\p{L}+)(?: n[.º°]*| numero)?[ .,:#_-]*(\d+(?:(?:[./]|, ?| e | and )\d+)*)/gmu;
/** "exercícios 6 a 9". Without the plural, "lista 3 a 5" may mean the fifth exercise. */
const RANGE = /(s )(\d\d?) (?:a|ao|ate|to) (\d\d?)\b/g;

/** @param {string} word */
const labelOf = (word) => [...KINDS].find(([, words]) => words.test(word))?.[0] ?? word;

/**
 * Rewrites ordinals and ranges as a word followed by its numbers.
 * @param {string} text
 */
const withPlainNumbers = (text) => text
  .replace(ORDINAL, (both, ordinal, word) =>
    (KINDS.has(labelOf(word)) ? `${word} ${ORDINAL_STEMS.indexOf(ordinal) + 1 || ordinal}` : both))
  .replace(RANGE, (range, plural, first, last) =>
    plural + Array.from({ length: last - first + 1 }, (_, step) => Number(first) + step).join());

/**
 * @param {string} text Without accents and capitals.
 * @returns {Reference[]}
 */
export const referencesIn = (text) => [...withPlainNumbers(text).matchAll(NUMBERED)].map(([, word, all]) =>
  ({ label: labelOf(word), numbers: all.split(/[^\d.]+/).map((number) => number.replace(/^0+\B/, '')) }));

/**
 * Weighs the numbers that a question shares with a draft.
 * Returns null if it is about another exercise, exam or the like.
 * @param {Reference[]} draft
 * @param {{title: Reference[], text: Reference[]}} question
 */
export function sharedNumbering(draft, { title, text }) {
  let shared = 0;
  for (const sought of draft) {
    // The title decides, because the details may mention another exercise.
    const alike = [title, text].map((all) => all.filter(({ label }) => label === sought.label))
      .find(({ length }) => length);
    const found = (alike ?? text).flatMap(({ numbers }) => numbers);
    if (sought.numbers.some((number) => found.includes(number))) {
      shared += alike ? MATCH_WEIGHT.sameLabel : MATCH_WEIGHT.otherLabel;
    } else if (alike && KINDS.has(sought.label)) return null;
  }
  return shared;
}
