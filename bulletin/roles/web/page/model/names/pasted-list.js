// @ts-check
// Splits a pasted text into people. It may be a list of names, or a table with a person in each row.
// A wrong guess lets somebody into a private channel, so a row that can be read in several ways chooses
// nobody.

import { wordsOf } from '../../basics/text.js';

export const SEPARATOR = /[,;\t\r\n]/;

const HEADING =
  /^(?:(?:full|first|student|user|primeiro) )?(?:name|username|user|student|nome|nombre|alun[oa]|estudante|usuario)s?(?: completo)?(?: d[aeo](?: a)? (?:alun[oa]|estudante|usuario))?(?: a)?$/;
const SURNAME_HEADING =
  /^(?:surname|(?:last|middle|family) name|sobrenome|apell?ido|ultimo nome|nome d[eo] (?:familia|meio))s?\b/;
const USER_HEADING = /user|usuario/;
const NAME_CELLS_MAX = 3;
const QUOTED_CELL = /(^\ufeff?|[,;\t\r\n])("(?:[^"]|"")*")(?=[,;\t\r\n]|$)/g;

/**
 * @typedef {(name: string) => string[]} Lookup Returns the users who have this whole name.
 * @typedef {{entry: string, users: string[]}} Entry
 * @typedef {{line: string, cells: string[], names: string[]}} Row `names` are the cells that could be a name
 *   or a part of one.
 */

/** @param {string} entry Lists come with quotes, bullets, numbers and invisible characters. */
export const bare = (entry) =>
  entry
    .replace(/\p{Cf}/gu, '')
    .trim()
    .replace(/^(?:[-*•]\s+|\d{1,4}(?: ?[.)º–-]\s+|[.)-](?=\p{L}{3})| (?=\p{L})))/u, '')
    .replace(/^["'“]|["'”]$/g, '')
    .trim()
    .replace(/^@/, '');

/** @param {string[]} users */
const unique = (users) => [...new Set(users)];

/** @param {string} name */
const isOneWord = (name) => wordsOf(name).length === 1;

/** @type {(row: Row, heading: RegExp) => number[]} */
const columnsWith = ({ cells }, heading) =>
  cells.flatMap((cell, column) => (heading.test(wordsOf(cell).join(' ')) ? [column] : []));

/**
 * @param {string} line
 * @param {string} delimiters
 * @param {Lookup} called
 * @returns {Row}
 */
function readRow(line, delimiters, called) {
  const pattern = new RegExp(
    `(?:^|[${delimiters}])(?: *"((?:[^"]|"")*)" *(?=[${delimiters}]|$)|([^${delimiters}]*))`,
    'g',
  );
  const cells = [...` ${line.replace('\ufeff', '')}`.matchAll(pattern)].map(([, quoted, plain]) =>
    (quoted ?? plain).trim(),
  );
  const filled = cells.filter(bare);
  const names = filled.filter(
    (cell) =>
      !/^\d{1,4}$/.test(bare(cell)) && (called(cell).length || !/^[^\p{L}]*\d\S*$|\S@/u.test(bare(cell))),
  );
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
  return rest.length
    ? unique([...called([first, ...rest].join(' ')), ...called([...rest, first].join(' '))])
    : called(cells[0] ?? '');
}

/**
 * Returns the users whom a whole row names. Somebody who calls themselves "bia, caio" must not take the place
 * of these two.
 * @param {Row} row
 * @param {Lookup} called
 */
function ofWholeRow({ names }, called) {
  const users = together(names, called);
  const others = names
    .flatMap((name) => name.split(','))
    .map((name) => called(name).filter((user) => !users.includes(user)));
  return users.length && others.every((found) => found.length) ? unique([...users, ...others.flat()]) : users;
}

/**
 * Returns whether each cell is a person of its own.
 * @param {Row[]} rows
 * @param {Lookup} called
 */
function isList(rows, called) {
  if (rows.some((row) => row.names.length > 1 && ofWholeRow(row, called).length)) return false;
  const isGrid = rows.length > 1 && rows.every(({ cells }) => cells.length === rows[0].cells.length);
  const mayHaveInvertedName = rows.length > 1 && rows.some((row) => row.cells.length === 2 && row.names[1]);
  if (
    isGrid ||
    mayHaveInvertedName ||
    rows.some((row) => row.line.trim().includes('\t') || row.cells.filter(bare).length > row.names.length)
  ) {
    return false;
  }
  const names = rows.flatMap((row) => row.names);
  if (names.every((name) => together([name], called).length)) return true;
  return rows.length === 1 && (names.length > 2 || !names.some(isOneWord)); // "Vieira, Beatriz" is one name
}

/**
 * Returns the entries of a list. An unknown one may be the rest of its neighbour's name: "Vieira, Beatriz,
 * Turma B", or "Silva Santos, Ana Maria".
 * @param {string[]} names
 * @param {Lookup} called
 * @returns {Entry[]}
 */
function listEntries(names, called) {
  const entries = names.map((name) => ({ entry: bare(name), users: together([name], called) }));
  return entries.map(({ entry, users }, index) => {
    const mayBeHalf = names.length === 2 && !entry.includes(',');
    const mayBePart = [entries[index - 1], entries[index + 1]].some(
      (other) => other && !other.users.length && (mayBeHalf || [entry, other.entry].some(isOneWord)),
    );
    return { entry, users: mayBePart && users.length === 1 ? [] : users };
  });
}

/**
 * Returns the entry of a row that chooses nobody. If it begins with somebody's full name, the picker can
 * suggest them.
 * @param {Row} row
 * @param {Lookup} called
 * @returns {Entry}
 */
function undecided({ names }, called) {
  const beginnings = names.slice(0, NAME_CELLS_MAX).map((_, last) => names.slice(0, last + 1)).reverse();
  const fullName = beginnings.find((cells) => !isOneWord(cells.join(' ')) && together(cells, called).length);
  return { entry: (fullName ?? names).map(bare).join(', '), users: [] };
}

/**
 * Returns the users whom a row names under every heading for a name, together with those for surnames.
 * @param {Row} row
 * @param {Row} header
 * @param {Lookup} called
 */
function underHeading(row, header, called) {
  const userColumns = columnsWith(header, USER_HEADING);
  const [users, ...rivals] = columnsWith(header, HEADING).map((column) => {
    if (userColumns.includes(column)) return together([row.cells[column] ?? ''], called);
    const cells = [column, ...columnsWith(header, SURNAME_HEADING)].map((index) => row.cells[index] ?? '');
    // The surname may be under a heading that isn't known here.
    const mayBeFirstName = row.names.length > 1 && isOneWord(cells.join(' '));
    return mayBeFirstName ? [] : together(cells, called);
  });
  return users.filter((user) => rivals.every((others) => others.includes(user)));
}

/**
 * Returns an entry for each person in a text, with the users whom it may mean.
 * @param {string} text
 * @param {Lookup} called
 * @returns {Entry[]}
 */
export function readList(text, called) {
  // Beside these, a comma is part of a name.
  const delimiters = /[;\t]/.test(text.replace(QUOTED_CELL, '$1')) ? ';\t' : ',';
  const all = text
    .replace(QUOTED_CELL, (_, before, cell) => before + cell.replace(/[\r\n]/g, ' '))
    .split(/[\r\n]/)
    .map((line) => readRow(line, delimiters, called))
    .filter(({ names }) => names.length);
  const first = all
    .slice(0, -1)
    .find((row) => columnsWith(row, HEADING).length || ofWholeRow(row, called).length);
  const header =
    first && columnsWith(first, HEADING).length && (first.names.length > 1 || !called(first.line).length)
      ? first
      : null;
  const rows = all.filter((row) => row !== header);
  const titles = new Set(header ? all.slice(0, all.indexOf(header)) : []);
  if (!header && isList(rows, called)) return listEntries(rows.flatMap(({ names }) => names), called);
  const nameColumns = new Set(
    rows.flatMap(({ cells, names }) => (names.length > 1 ? names.map((name) => cells.indexOf(name)) : [])),
  );
  /** @param {Row} row */
  const usersOf = (row) => {
    if (titles.has(row)) return []; // It may name the teacher.
    // A row is longer than the header if its name has a comma.
    if (header && !row.cells.slice(header.cells.length).some(bare)) return underHeading(row, header, called);
    // Where the student's cell is empty, only the guardian's is left.
    const lacksName =
      row.names.length === 1 && row.cells.some((cell, column) => !cell && nameColumns.has(column));
    return lacksName ? [] : ofWholeRow(row, called);
  };
  return rows.map((row) => {
    const users = usersOf(row);
    const mayBeginWithName =
      !header || columnsWith(header, HEADING).some((column) => row.cells[column] === row.names[0]);
    if (!users.length && mayBeginWithName) return undecided(row, called);
    return { entry: row.names.map(bare).join(', '), users };
  });
}
