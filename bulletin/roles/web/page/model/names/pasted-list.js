// @ts-check
// Splits a pasted text into people. It may be a list of names, or a table with a person in each row.
// A wrong guess lets somebody into a private channel, so a row that can be read in several ways chooses nobody.

import { wordsOf } from '../../basics/text.js';

export const SEPARATOR = /[,;\t\r\n]/;

const HEADING = /^(?:(?:full|first|student|user) )?(?:name|username|user|student|nome|nombre|alun[oa]|estudante|usuario)s?(?: completo| d[oa] \w+| a)?$/;
const SURNAME_HEADING = /^(?:surname|(?:last|family) name|sobrenome|apellidos?)$/;
const NAME_CELLS_MAX = 3;

/**
 * @typedef {(name: string) => string[]} Lookup Returns the users who have this whole name.
 * @typedef {{entry: string, users: string[]}} Entry
 * @typedef {{line: string, cells: string[], names: string[]}} Row `names` are the cells that could be a name or a part of one.
 */

/** @param {string} entry Lists come with quotes, bullets, numbers and invisible characters. */
export const bare = (entry) => entry.replace(/\p{Cf}/gu, '').trim().replace(/^(?:[-*•]|\d{1,4}(?:[.)]| -|(?= \p{L})))\s+/u, '').replace(/^["'“]|["'”]$/g, '').trim().replace(/^@/, '');

/** @param {string[]} users */
const unique = (users) => [...new Set(users)];

/**
 * @param {string} line
 * @param {string} delimiters
 * @param {Lookup} called
 * @returns {Row}
 */
function readRow(line, delimiters, called) {
  const pattern = new RegExp(`(?:^|[${delimiters}])(?: *"([^"]*)" *(?=[${delimiters}]|$)|([^${delimiters}]*))`, 'g');
  const cells = [...` ${line.replace('\ufeff', '')}`.matchAll(pattern)].map(([, quoted, plain]) => (quoted ?? plain).trim());
  const filled = cells.filter(bare);
  const names = filled.filter((cell) => !/^\d{1,4}$/.test(bare(cell)) && (called(cell).length || !/^[^\p{L}]*\d\S*$|\S@/u.test(bare(cell))));
  return { line, cells, names: names.length ? names : filled };
}

/**
 * Returns the users whom some cells name together, perhaps with the surname first.
 * @param {string[]} cells
 * @param {Lookup} called
 */
function together(cells, called) {
  const [first = '', ...rest] = cells.flatMap((cell) => cell.split(',')).map(bare);
  if (!first) return [];
  return rest.length ? unique([...called([first, ...rest].join(' ')), ...called([...rest, first].join(' '))]) : called(cells[0] ?? '');
}

/**
 * Returns the users whom a whole row names. Somebody who calls themselves "bia, caio" must not take the place of these two.
 * @param {Row} row
 * @param {Lookup} called
 */
function ofWholeRow({ names }, called) {
  const users = together(names, called);
  const others = names.flatMap((name) => name.split(',')).map((name) => called(name).filter((user) => !users.includes(user)));
  return users.length && others.every((found) => found.length) ? unique([...users, ...others.flat()]) : users;
}

/**
 * Returns whether each cell is a person of its own.
 * @param {Row[]} rows
 * @param {Lookup} called
 */
function isList(rows, called) {
  if (rows.some((row) => row.names.length > 1 && ofWholeRow(row, called).length)) return false;
  const names = rows.flatMap((row) => row.names);
  const known = names.filter((name) => together([name], called).length);
  const isTable = rows.some((row) => row.line.trim().includes('\t') || row.cells.filter(bare).length > row.names.length);
  if (known.length === names.length) return rows.length === 1 || !isTable;
  const mayBeOneName = names.length < 3 && names.some((name) => wordsOf(name).length === 1); // "Vieira, Beatriz"
  return rows.length === 1 && !isTable && !mayBeOneName;
}

/**
 * Returns the first and the end of the leftmost columns in which some row has a full name.
 * @param {Row[]} rows
 * @param {Lookup} called
 * @param {number} narrowest
 */
function nameColumns(rows, called, narrowest) {
  for (let first = 0; rows.some(({ cells }) => cells.length > first); first++) {
    for (let width = NAME_CELLS_MAX; width >= narrowest; width--) {
      const spans = rows.map(({ cells }) => cells.slice(first, first + width).filter(bare)).filter((span) => span.length === width);
      if (spans.some((span) => wordsOf(span.join(' ')).length > 1 && !/^\d+$/.test(span[0]) && together(span, called).length)) return [first, first + width];
    }
  }
  return [0, 0];
}

/**
 * Returns an entry for each person in a text, with the users whom it may mean.
 * @param {string} text
 * @param {Lookup} called
 * @returns {Entry[]}
 */
export function readList(text, called) {
  const delimiters = /[;\t]/.test(text) ? ';\t' : ','; // beside those, a comma is part of a name
  const all = text.split(/[\r\n]/).map((line) => readRow(line, delimiters, called)).filter(({ names }) => names.length);
  /** @type {(row: Row, pattern: RegExp) => number} */
  const headingIn = ({ cells }, pattern) => cells.findIndex((cell) => pattern.test(wordsOf(cell).join(' ')));
  const header = all.slice(0, -1).find((row) => headingIn(row, HEADING) >= 0 || ofWholeRow(row, called).length);
  const column = header && (header.names.length > 1 || !called(header.line).length) ? headingIn(header, HEADING) : -1;
  const rows = all.filter((row) => column < 0 || row !== header);
  if (column < 0 && isList(rows, called)) return rows.flatMap(({ names }) => names.map((name) => ({ entry: bare(name), users: together([name], called) })));
  const hasSurnames = header && headingIn(header, SURNAME_HEADING) >= 0;
  // In "Silva, Ana Maria", the comma doesn't begin another column.
  const isTabular = (/** @type {Row} */ { line }) => !/, /.test(line.replace(/"[^"]*"/g, '')) || /[;\t]/.test(line);
  const found = nameColumns(rows.filter(isTabular), called, hasSurnames ? 2 : 1);
  const columns = column >= 0 && !hasSurnames && (found[0] !== column || !found[1]) ? [column, column + 1] : found;
  return rows.map((row) => {
    const whole = ofWholeRow(row, called);
    const inColumns = isTabular(row) ? together(row.cells.slice(...columns), called) : [];
    // Without a header, nobody knows whether the student's or the guardian's column is meant.
    const rivals = column < 0 && inColumns.length ? row.cells.filter((cell, index) => (index < columns[0] || index >= columns[1]) && row.names.includes(cell)).flatMap(called) : [];
    return { entry: row.names.map(bare).join(', '), users: whole.length ? whole : unique([...inColumns, ...rivals]) };
  });
}
