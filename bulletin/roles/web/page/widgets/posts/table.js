// @ts-check
// Draws a table in a post. A wide one scrolls sideways.

import { element } from '../../basics/dom.js';

/**
 * @param {import('../../model/formatting/tables.js').Table & {whole?: string, masked?: string[][]}} table
 *   In a folded post, `text` is the beginning of `whole`, and the same share of the rows is shown.
 * @param {(text: string, masked: string) => (Node | string)[]} format
 */
export function tableOf({ text, whole = text, rows, masked = rows, hasHeader, alignments }, format) {
  const shown = rows.slice(0, Math.ceil((rows.length * text.length) / whole.length)).map((row, index) =>
    element('tr', {}, ...row.map((cell, column) => {
      const name = hasHeader && !index && cell ? 'th' : 'td';
      return element(name, { className: alignments[column] ?? '' }, ...format(cell, masked[index][column]));
    })));
  // Without the role, browsers take a small table that has no header for mere layout.
  const table = element('table', { role: 'table' }, ...shown);
  return element('div', { className: 'table', tabIndex: 0 }, table);
}
