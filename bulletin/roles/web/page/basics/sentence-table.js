// @ts-check
// Lets a feature keep its English sentences in its own folder.
//
// The web role translates a script before it sends it (page_texts.py). It finds only tables that are written
// inside the call, and whose strings are in quotes.

/**
 * `{name}` in a sentence stands for a value. A sentence has one of these forms:
 * - `'Open'`.
 * - `'a thread|Open'`, with a context for translators, where equal English texts mean different things.
 * - `['{number} reply', '{number} replies']`, of which the value `number` chooses one. Its translation is a
 *   function, since languages differ in their plural forms.
 * @typedef {string | [singular: string, plural: string] | ((number: number) => string)} Sentence
 * @typedef {Record<string, string | number>} Values
 */

/** @type {(sentence: Sentence, number: number) => string} */
function templateOf(sentence, number) {
  if (typeof sentence === 'string') return sentence.slice(sentence.indexOf('|') + 1);
  return Array.isArray(sentence) ? sentence[number === 1 ? 0 : 1] : sentence(number);
}

/** @param {string | number} value The isolates keep a right-to-left name from reordering the sentence. */
const isolated = (value) => (typeof value === 'string' ? `\u2068${value}\u2069` : `${value}`);

/**
 * Returns the function `say`, which fills in a sentence of the table. `say.has` tells whether a key exists.
 * @template {string} Key
 * @param {Record<Key, Sentence>} table
 */
export function sentenceTable(table) {
  /** @type {(key: Key, values?: Values) => string} */
  const say = (key, values = {}) =>
    templateOf(table[key], Number(values.number)).replace(/\{(\w+)\}/g, (_, name) => isolated(values[name]));
  /**
   * @param {string} key
   * @returns {key is Key}
   */
  const has = (key) => Object.hasOwn(table, key);
  return Object.assign(say, { has });
}
