// @ts-check
// Tells prose with markup from a pasted program. core/formatting/prose.py has the same rules, with comments.

import { splitFormulas } from './formulas.js';
import { maskIndentedCode } from './indentation.js';

const anyOf = (/** @type {RegExp[]} */ ...patterns) => patterns.map(({ source }) => source).join('|');

const FORMULA = '\ufffc';
const NEUTRAL = /`[^`\n]+`|https?:\/\/[^ \n]+|\\(?!begin\{|end\{|item\b)[a-zA-Z]{2,}\*?(?:\{[^{}\n]*\})*/g;
const PROSE_SIGN = new RegExp(anyOf(
  /\ufffc/,
  /(?:^| )\*\*\*?[^ *\n/][^*\n]*\*\*/,
  /^[ \t]*\\(?:begin\{|end\{|item\b)/,
  /^#{2,6} [^a-z#\n][^#\n]*$/,
  /^(?:# [^a-z\n].*|---+)\n+[A-ZÀ-Ý][a-zß-ÿ]*(?:[ ,]|$)/,
  /^(?:[A-ZÀ-Ý*]|[a-zß-ÿ]+ ).*\n+[ \t]+(?:[-*•]|[0-9a-zA-Z][.)]) /,
), 'gm');
const OUTSIDE_LISTS = /^(?![ \t]*(?:\\|\*\*|[0-9a-z][.)] |[-•] [^a-z]))/.source;
const CODE_SIGN = new RegExp(`${OUTSIDE_LISTS}(?:${anyOf(
  /[ \t]*(?:[\w.[\]]+ ?[-+:]?=|[\w.]+\(|[}<]|\/\/|#[a-z!]|\$ )/,
  /[ \t]*(?:- )?[a-z_][\w.-]*:(?: [a-z]*[^ a-z\n][^ \n]*)?$/,
  /[ \t]*(?:if|for|while|def|class) [^\ufffc\n]*:$/,
  /[ \t]*(?:import|return|echo|sudo|export|fi|done)\b/,
  /.*(?:\{$|[\w)\]'"];$|\$[a-zA-Z_({]|["'`]\ufffc["'`]|\/\*|\*\/| --?[a-z]|"{3})/,
)})`, 'gm');

/**
 * Whether the signs of markup in a text clearly outweigh those of a program.
 * @param {string} text
 * @param {boolean} hasFences Whether its post has a code block, which suggests that the rest is no code.
 */
export function isProse(text, hasFences = false) {
  if (text.includes('@') && maskIndentedCode(text) !== text) return false;
  const masked = splitFormulas(text).filter((_, index) => index % 2 === 0).join(FORMULA).replace(NEUTRAL, 'X');
  const signs = (masked.match(PROSE_SIGN)?.length ?? 0) + Number(hasFences);
  return signs > 0 && signs > 2 * (masked.match(CODE_SIGN)?.length ?? 0);
}
