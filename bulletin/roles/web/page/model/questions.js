// @ts-check
// The title of a question, and whether it waits for the staff.

import { formulaAround } from './formatting/formulas.js';
import { blocks } from './formatting/markup.js';

export const TITLE_LENGTH_MAX = 150;

/**
 * Splits a question into its title and the rest. The title is the first line. It is empty if that line is
 * long, or begins code, a table or a formula of several lines.
 * @param {string} text
 * @returns {[title: string, rest: string]}
 */
export function splitTitle(text) {
  const [line] = text.split('\n', 1);
  // Before an empty line, a title stands alone even if a pasted program follows.
  const [first] = blocks(text.startsWith('\n\n', line.length) ? line : text);
  const isTitle = line.length <= TITLE_LENGTH_MAX && ['text', 'heading', 'item'].includes(first?.kind)
    && !line.includes('```') && formulaAround(text, line.length)[1] <= line.length;
  return isTitle ? [line, text.slice(line.length + 1).replace(/^\n+/, '')] : ['', text];
}

/**
 * Returns the blocks of a question, whose title is a heading.
 * @param {string} text
 */
export function questionBlocks(text) {
  const [title, rest] = splitTitle(text);
  if (!title) return blocks(text);
  return [{ kind: 'heading', text: title.replace(/^#+ /, '') }, ...(rest ? blocks(rest) : [])];
}

/**
 * @param {{post: Post, answered: boolean, waiting_since?: number}} thread
 * @returns {'resolved' | 'unanswered' | 'answered' | 'open'} A thread that the staff began is merely open.
 */
export function stateOf({ post, answered, waiting_since: waitingSince }) {
  if (post.resolved) return 'resolved';
  if (waitingSince) return 'unanswered';
  return answered ? 'answered' : 'open';
}
