// @ts-check
// Finds Markdown tables and pasted cells. core/formatting/tables.py has the same rules, and explains them.

import { COLUMNS_MAX } from '../../basics/limits.js';
import { splitFormulas } from './formulas.js';
import { isPreformatted } from './indentation.js';

const MARKDOWN =
  /^(?! {2}|\t|> )(?=.*\|).*\n(?=.*\|)(?: ?\|)? *:?-+:? *(?:\| *:?-+:? *)*(?:\| *)?$(?:\n(?=.*\|).*)*/gm;
const PIPE_CELLS = [/((?:\\.|[^|])*)\|/g, /((?:`[^`]+`|\$[^$]+\$|\\\((?:[^\\]|\\[^()])+\\\)|\\.|[^|])*)\|/g];
const TAB_CELL = /(?:"((?:[^"\t]|"")*)"|[^\t\n]*)([\t\n])/g;
const CODE_OR_LIST = /^(?: {2}|> |#[a-z]+[ \t]|(?:[-*•◦▪·]|\w{1,2}[.)])\t[^\t\n]*$)|\t {2,}[a-zA-Z_]/m;
const STATEMENT_END = /[;{}]$|\t(?:\/\/|\/\*|[#;] |:?=[ \t])/m;
const HEADING = /^(?![a-zA-Z]{1,2}[.)]$)(?:[#%] )?[a-zA-Z\xaa-\u1fff\u3040-\ud7ff][^;{}=:]*$/;
const CONTINUATION_OR_REGISTER = /[,\\]$|\t[$%]?(?:[a-z]\d+|[er]?[a-d]x),/m;
const LABEL = /^[^\t\n]*:\t(?!\t*\d)/m;
const LABELED_INSTRUCTION = /^(?:[a-z_.][\w.]*|[A-Z\d_]+):\t[.a-zA-Z]/m;
const AMOUNT = /^(?!\d{4}$)[\d.,]+$/;

/**
 * @typedef {{kind: 'table', text: string, rows: string[][], hasHeader: boolean, alignments: string[]}} Table
 * @typedef {Iterable<[start: number, table: Table | false]>} Found
 */

/** @type {(text: string, cells: string[][], alignments?: string[]) => Table | false} */
const padded = (text, cells, alignments = []) => {
  const length = Math.max(...cells.map((row) => row.length));
  if (length > COLUMNS_MAX || length * cells.length > text.length) return false;
  const rows = cells.map((row) => Array.from({ length }, (_, index) => row[index]?.trim() ?? ''));
  const hasHeader = alignments.length > 0 || !rows[0].some((cell) => AMOUNT.test(cell));
  return { kind: 'table', text, rows, hasHeader, alignments };
};

/** @param {string} cell */
const unescapePipes = (cell) =>
  splitFormulas(cell).map((piece, index) => (index % 2 ? piece : piece.replaceAll('\\|', '|'))).join('');

/** @param {string} line */
function pipeCells(line, width = COLUMNS_MAX) {
  const [strict, lenient] = PIPE_CELLS.map((pattern) => {
    const found = `${line.trim().replace(/^\|/, '')} |`.matchAll(pattern);
    const cells = [...found].map(([, cell]) => unescapePipes(cell));
    return cells.at(-1) === ' ' ? cells.slice(0, -1) : cells;
  });
  return strict.length > width ? lenient : strict;
}

/** @type {(text: string) => Found} */
const markdownTables = (text) => [...text.matchAll(MARKDOWN)].map(({ 0: source, index }) => {
  const [header, rule, ...body] = source.split('\n');
  const alignments = pipeCells(rule).map((mark) =>
    (!mark.includes('-:') ? '' : mark.includes(':-') ? 'center' : 'right'));
  const cells = [header, ...body].map((line) => pipeCells(line, alignments.length));
  return [index, cells[0].length === alignments.length && padded(source, cells, alignments)];
});

/** @type {(source: string, cells: string[][]) => Table | false} */
const pastedTable = (source, cells) => {
  const width = cells[0].length;
  const isFull = cells[0].slice(1).every(Boolean);
  const indented = cells.filter((row) => !row[0] && row.some(Boolean));
  const isEven = cells.every((row) => row.length === width || (row.length < width && isFull));
  const label = indented.length === 1 && indented[0] === cells[0] ? LABELED_INSTRUCTION : LABEL;
  const isCode = indented.length && (!cells.some((row) => row[0]) || CONTINUATION_OR_REGISTER.test(source) ||
    label.test(source) || indented.some((row) => row.length < width));
  const hasHeadings = !indented.length && cells[0].every((cell) => HEADING.test(cell));
  const hasCode = !hasHeadings && (STATEMENT_END.test(source) || CODE_OR_LIST.test(source));
  return isEven && !isCode && !hasCode && padded(source, cells);
};

/**
 * @param {string} text
 * @returns {Found}
 */
function* pastedTables(text) {
  let rows = [];
  let row = [];
  let [start, end] = [0, 0];
  for (const { 0: all, 1: quoted, 2: separator, index } of `${text}\n\n`.matchAll(TAB_CELL)) {
    row.push(quoted?.includes('\n') ? quoted.replaceAll('""', '"') : all.slice(0, -1));
    if (separator === '\t') continue;
    if (row.length > 1) {
      rows.push(row);
      end = index + all.length - 1;
    } else {
      if (rows.length > 1) yield [start, pastedTable(text.slice(start, end), rows)];
      rows = [];
      start = index + all.length;
    }
    row = [];
  }
}

/** @type {(text: string, found: Found) => (string | Table)[]} */
const split = (text, found) => {
  const pieces = [];
  let end = 0;
  for (const [start, table] of found) {
    if (!table) continue;
    pieces.push(text.slice(end, start), table);
    end = start + table.text.length;
  }
  return [...pieces, text.slice(end)];
};

/** @param {string} text */
export const splitMarkdownTables = (text) => split(text, text.includes('|') ? markdownTables(text) : []);

/** @param {string} text */
export function splitPastedTables(text) {
  const pieces = split(text, text.includes('\t') ? pastedTables(text) : []);
  return pieces.some((each) => typeof each === 'string' && isPreformatted(each)) ? [text] : pieces;
}

/**
 * Splits a text so that the odd pieces are its tables.
 * @param {string} text
 */
export const splitTables = (text) =>
  splitMarkdownTables(text).flatMap((piece) => (typeof piece === 'string' ? splitPastedTables(piece) : piece));
