// @ts-check
// Finds TeX formulas in a text. Python has the same rules, with examples, in core/formatting/formulas.py.

import { beginning } from '../../basics/text.js';

const ENVIRONMENT =
  /(?:equation|align|alignat|aligned|flalign|gather|multline|eqnarray|displaymath|cases|array|[pbBvV]?matrix)\*?/.source;
const CANDIDATE = new RegExp([
  /\$\$(?:\\[^]|[^$\\]|\$(?!\$))+\$\$/, /\$(?:\\[^]|[^$\\\n]|\n(?!\n))+\$/,
  /\\\[(?:\\[^[\]]|[^\\])+\\\]/, /\\\((?:\\[^()\n]|[^\\\n])+\\\)/,
  new RegExp(String.raw`\\begin\{(${ENVIRONMENT})\}(?:(?!\\begin\{\1\})[^])*?\\end\{\1\}`), /\\./,
].map(({ source }) => source).join('|'), 'g');

const DOLLAR_NEIGHBORS = /^[^a-zA-Z\d$\u00c0-\u052f][^a-zA-Z\d$\u00c0-\u052f{(@#]/;
const BRACKET_NEIGHBORS = /^[ \t\n(*_~:\u00a0-\u00bf\u0e01-\uffff][^/\\]/;
const NOT_TEX = new RegExp([
  /[@`]|:\/\/|^\$[^$]*[/"({:]\$$|^\$['"]|^\$\(['"]/,
  /^(?!\\b|..\n(?![ \t\n]*(?:[a-zA-Z]{4}|--)))[^]*[^\\];\n|^\$\$(?:\\(?!text)[^]|[^$\\])*\$[^$]/,
  /^\$[\d.,]+ [^\\^_=+<>]*(?:R|US|[a-z] [\d.,]+)\$$/,
  /^\\(?:\( (?:! )?-[a-z]{4}|\[(?! \w|[a-zA-Z]\\)[a-zA-Z\d ]+\\\]|.*(?:\.\*|\[(?:\^|0-9|a-z)))/,
].map(({ source }) => source).join('|'));
const CHECKBOX_OR_KEY = /\n\\\[\w\\\] |\\\[\w\\\]\w/;
const SPECIAL_VARIABLE = /^[^^](?:[-+=>.,]\$_|-\$\?)/;
const PADDED_DISPLAY = /[\\^_=+<>]|^(?![^]*[a-zA-Z]{4})\$\$(?:\n|.*[-(x])/;
const PADDED_INLINE = /^\$(?: |[a-zA-Z](?=[_^]))[^"]*?(?:\\[a-zA-Z]{2}|\^|_\{|_[a-zA-Z\d]\b)/;
const SHELL_COMMAND = /^(?=\$ [^\\{=]*[^ ]\$$).* [a-z]{3,} /;
const NO_EXPRESSION = new RegExp([
  /^[^a-zA-Z\d\u0391-\u03c9]*$|["#&?]|^\$ *[*/,.;:)}]|[-+*/,;([{] *\$$/,
  /^\$(?! |[a-zA-Z|(][^ ]* ?[-+=<>] ?[-\w(])|^\$ (?:e|ou|or|to|ls|cd) \$$|\d,? [aeoé] \$$/,
  /(?:US|[\de] R)\$$|\d [A-Z]{3}|[\u0400-\u0fff\u3040-\ud7ff]/,
  /[a-zß-ÿ]{2}[.,]? +\w|[\w'][.,]? +(?!d[a-z]\b)[a-zß-ÿ]{2,}(?![a-z(])/,
  /^(?![^=]*=)[^=]*[a-z]{3}(?![a-z(])/,
].map(({ source }) => source).join('|'));
const OTHER_DOLLARS = /\$ ?\d[^$]*\$ [-(.]?\d|\d \$[^$]*\d ?\$|^ ?[-+*x=] ?\$ [\d.,]+ ?=|\$(?:[_^]|::)/;
const SURELY_TEX = new RegExp([
  /^\\begin|^(?!\$ (?:[a-z]{2}|\d|\.?\/))[^"]*?(?:[^\w\\]|\b\w|\d)\\[a-zA-Z]{2}/,
  /^(?:\$|\\\()(?:[\^_][{\d]|\^[a-z]\$)/,
].map(({ source }) => source).join('|'));
const LEADING_COMMAND = /^\$\\[a-zA-Z]{2}(?:[^"\n]*[^"\n ])?\$$/;
const SURE_NEIGHBORS = /^[^$/R'"][^\w${(/]/;
const OPERATOR_AT_BREAK = /[-+=<>] ?\n|\n[+=<]/;
const NEXT_CHARACTER = /^(?:(?:th|s)(?=[.,:]?(?:[ \n]|$))|\.(?=\d))?(.?)/;

/** @type {(source: string, neighbors: string, surrounded: string) => boolean} */
const isFormula = (source, neighbors, surrounded) => {
  if (source.length < 3 || NOT_TEX.test(source)) return false;
  if (SURELY_TEX.test(source) && SURE_NEIGHBORS.test(neighbors)) return true;
  if (LEADING_COMMAND.test(source) && !/^['"]/.test(neighbors)) return true;
  if (source[0] === '\\') {
    return BRACKET_NEIGHBORS.test(neighbors) && !CHECKBOX_OR_KEY.test(neighbors[0] + source + neighbors[1]);
  }
  if (!DOLLAR_NEIGHBORS.test(neighbors)) return false;
  if (SPECIAL_VARIABLE.test(source.slice(-3) + neighbors[1])) return false;
  if (source[1] !== '$' && source.includes('\n') && !OPERATOR_AT_BREAK.test(source)) return false;
  if (!/^\$+[ \t\n]|[ \t\n]\$+$/.test(source)) return true;
  if (source[1] === '$') return PADDED_DISPLAY.test(source);
  if (SHELL_COMMAND.test(source)) return false;
  return PADDED_INLINE.test(source) || !(OTHER_DOLLARS.test(surrounded) || NO_EXPRESSION.test(source));
};

/**
 * Splits a text so that the odd pieces are its formulas, with their delimiters.
 * @param {string} text
 * @param {(source: string, index: number) => boolean} isWanted
 */
export function splitFormulas(text, isWanted = () => true) {
  const pieces = [];
  let end = 0;
  for (let found; (found = CANDIDATE.exec(text)); ) {
    const { 0: source, index } = found;
    const after = index + source.length;
    const continuesList = end && index === end + 1 && source[0] === '\\';
    const next = NEXT_CHARACTER.exec(text.slice(after, after + 4))?.[1] || '\n';
    const surrounded = text.slice(Math.max(index - 2, 0), after + 3);
    if (!isFormula(source, (continuesList ? ' ' : text[index - 1] ?? '\n') + next, surrounded)) {
      CANDIDATE.lastIndex = index + (source[0] === '$' ? 1 : 2);
    } else if (isWanted(source, index)) {
      pieces.push(text.slice(end, index), source);
      end = after;
    }
  }
  return [...pieces, text.slice(end)];
}

/**
 * Splits a text at the display formulas that span lines, unless they begin in a quote or in indented code.
 * @param {string} text
 * @param {boolean} inProse
 */
export const splitFormulaBlocks = (text, inProse) =>
  splitFormulas(text, (source, index) => source.includes('\n') && /^(?:\$\$|\\)/.test(source)
    && !(inProse ? '>' : ' \t>').includes(text[text.lastIndexOf('\n', index) + 1]));

/**
 * Replaces each character of a text's formulas with a dollar.
 * @param {string} text
 */
export const maskFormulas = (text) =>
  splitFormulas(text).map((piece, index) => (index % 2 ? '$'.repeat(piece.length) : piece)).join('');

/**
 * Returns the start and the end of the formula that a cut at an offset would divide, or else that offset twice.
 * @param {string} text
 * @param {number} offset
 */
export function formulaAround(text, offset) {
  let end = 0;
  for (const [index, { length }] of splitFormulas(text).entries()) {
    end += length;
    if (index % 2 && end - length < offset && offset < end) return [end - length, end];
  }
  return [offset, offset];
}

/**
 * Like `beginning`, but a formula at the cut stays whole. Drawn, it is much shorter than its source.
 * @param {string} text
 * @param {number} length
 */
export const beginningWithFormulas = (text, length) => beginning(text, formulaAround(text, length)[1]);

/**
 * Whether a closing delimiter could still make the end of a text part of a formula.
 * @param {string} text
 */
export const mayEndInFormula = (text) =>
  ['$', '$$', '\\)', '\\]'].some((delimiter) => !splitFormulas(`${text}x${delimiter}`).at(-1));

/**
 * Whether a text ends after a line with only `$$`, `\[` or `\begin{…}` that is not closed yet.
 * @param {string} text
 */
export const isInFormulaBlock = (text) =>
  (text.split('$$').length % 2 === 0 && /^\$\$$/m.test(text)) || /^\\\[$(?![^]*?\\\])/m.test(text)
  || /^\\begin(\{[\w*]+\})$(?![^]*?\\end\1)/m.test(text);
