// @ts-check
// Lets a feature keep its English and Portuguese sentences in its own folder.

import { isPortuguese } from './locale.js';

/**
 * Returns a function like `say` of sentences.js, for a feature's own tables. `{name}` in a sentence stands for a value.
 * @template {string} Key
 * @param {Record<Key, string>} english
 * @param {Record<NoInfer<Key>, string>} portuguese
 * @returns {(key: Key, values?: Record<string, string | number>) => string}
 */
export function sentenceTable(english, portuguese) {
  const table = isPortuguese ? portuguese : english;
  /** @param {string | number} value The isolates keep a right-to-left name from reordering the sentence. */
  const isolated = (value) => (typeof value === 'string' ? `\u2068${value}\u2069` : `${value}`);
  return (key, values = {}) => table[key].replace(/\{(\w+)\}/g, (_, name) => isolated(values[name]));
}
