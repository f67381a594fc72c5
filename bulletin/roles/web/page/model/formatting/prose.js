// @ts-check
// Tells prose with markup from a pasted program. core/formatting/prose.py has the same rules, with comments.

import { splitFormulas } from './formulas.js';
import { maskIndentedCode } from './indentation.js';

const anyOf = (/** @type {RegExp[]} */ ...patterns) => patterns.map(({ source }) => source).join('|');

const FORMULA = '\ufffc';
const NEUTRAL = /`[^`\n]+`|https?:\/\/[^ \n]+|\w@|\\(?!begin\{|end\{|item\b)[a-zA-Z]{2,}\*?(?:\{[^{}\n]*\})*/g;
const TEX_COMMAND = /\\[a-zA-Z]{2}/;
const TAG = /<\/?[a-z][^<>\n]*>/g;
const PROSE_SIGN = new RegExp(anyOf(
  /\ufffc/,
  /(?:^| )\*\*\*?[^ *\n/][^*\n]*\*\*/,
  /^[ \t]*\\(?:begin\{|end\{|item\b)/,
  /^(?:## [^a-z#\n]|#{3,6} [^#\n])(?!.*##$)/,
  /^(?:# [^a-z\n].*|---+)\n(?:\n[A-ZÀ-Ý][a-zß-ÿ ]|\n?(?:1\.|-) [A-ZÀ-Ý]|[A-ZÀ-Ý][a-zß-ÿ]*,? [a-zß-ÿ]+[ .])/,
  /^(?:[A-Z](?![A-Z]*$)|[a-zß-ÿ]+ |\*|[^\t-~])[^=\n]*\n+[ \t]+(?:[-*•]|\(?[0-9a-zA-Z][.)]) /,
), 'gm');
const SIGN_BESIDE_FENCES = /^[ \t]+(?:[-*] |[A-ZÀ-Ý][a-zß-ÿ]*,? [a-zß-ÿX])|^# [A-Z]/m;
const OUTSIDE_LISTS_AND_LATEX = /^(?![ \t]*(?:\\|\*\*|\(?[0-9a-z][.)] |[-•*] (?![a-z_]+:)))/.source;
const CODE_PATTERNS = anyOf(
  /(?:[ \t]+[\w.[\]]+|[a-zA-Z_][\w.[\]]+|[a-z](?= <-)) ?(?:[-+:]?=|<-)/,
  /[ \t]*(?:[\w.]{2,}\(|[}<]|\/\/|#[a-z!]|\$ )/,
  /[ \t]*(?:- )?[a-z_][\w.-]*:(?: [a-z]*[^ a-z\n][^ \n]*)?$/,
  /[ \t]*(?:if|for|while|def|class) [^\ufffc\n]*:$/,
  /[ \t]*(?:import|return|echo|sudo|export|fi|done|cd|pip|npm|git|apt)\b/,
  /.*(?:\{$|[\w)\]'"];$|\$[a-zA-Z_({]|["'`]\ufffc["'`]|\/\*|\*\/| --?[a-z]|"{3})/,
);
const CODE_SIGN = new RegExp(`${OUTSIDE_LISTS_AND_LATEX}(?:${CODE_PATTERNS})`, 'gm');

/**
 * Whether the signs of markup in a text clearly outweigh those of a program.
 * @param {string} text
 * @param {boolean} hasFences Whether its post has a code block, which suggests that the rest is no code.
 */
export function isProse(text, hasFences = false) {
  const pieces = splitFormulas(text);
  const rest = pieces.filter((_, index) => index % 2 === 0).join(FORMULA);
  const hasTex = pieces.some((piece, index) => index % 2 && TEX_COMMAND.test(piece));
  const masked = (hasTex ? rest.replace(TAG, 'X') : rest).replace(NEUTRAL, 'X');
  if (masked.includes('@') && maskIndentedCode(masked) !== masked) return false;
  const signs = (masked.match(PROSE_SIGN)?.length ?? 0) + Number(hasFences && SIGN_BESIDE_FENCES.test(masked));
  return signs > 0 && signs > 2 * (masked.match(CODE_SIGN)?.length ?? 0);
}
