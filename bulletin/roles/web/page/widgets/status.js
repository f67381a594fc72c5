// @ts-check
// The line that says how a search went. It has the role "status", so a screen reader reads out each change.

import { sentenceTable } from '../basics/sentence-table.js';

const say = sentenceTable(
  { one: '1 result.', some: '{count} results.', more: 'More than {count} results.' },
  { one: '1 resultado.', some: '{count} resultados.', more: 'Mais de {count} resultados.' },
);

/** @type {(count: number, hasMore?: boolean) => string} */
export const resultCount = (count, hasMore = false) =>
  say(hasMore ? 'more' : count === 1 ? 'one' : 'some', { count });

/**
 * Leaves an equal text alone, which a screen reader would repeat.
 * @param {Element} line
 * @param {string} text
 */
export function showStatus(line, text) {
  if (line.textContent !== text) line.textContent = text;
}
