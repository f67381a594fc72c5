// @ts-check
// Tells the indentation of a list from that of pasted code. Python has the same rules, in
// core/board/text/indentation.py.

/** The line breaks that must be replaced with line feeds before these rules apply. Browsers break lines at no other character. */
export const LINE_BREAK = /\r\n?|[\u2028\u2029]/g;

/** The pattern of a list item's bullet or number, with the spaces after it. Slack nests with ◦ and ▪. */
export const LIST_MARK = '(?:[-*•◦]|▪\\ufe0e?|\\d{1,9}[.)]) +(?=\\S)';

/** A list item with the lines that are indented further; or code: a block comment, whose stars are no bullets, or any other indented line. */
const LIST_OR_CODE = new RegExp(`^([ \\t]*)${LIST_MARK}.*(?:\\n+\\1[ \\t].*)*|^([ \\t]*/\\*.*(?:\\n[ \\t]+\\*.*)+|(?:  |\\t).*)`, 'gm');

/**
 * Whether a text has a block comment, or an indented line that is under no list item.
 * @param {string} text
 */
export const isPreformatted = (text) => (text.match(LIST_OR_CODE) ?? []).some((lines) => /^(?: {2}|\t|\s*\/\*)/.test(lines));

/**
 * Replaces each at sign in the indented lines that are no part of a list. The text keeps its length.
 * @param {string} text
 */
export const maskIndentedCode = (text) => text.replace(LIST_OR_CODE, (lines, _indent, code) => (code ? lines.replaceAll('@', '#') : lines));

const FENCE_PREFIX = new RegExp(`^([ \\t>]*)(${LIST_MARK})?\`$`);

/**
 * Removes the indentation or quote marks of an opening fence, if all lines of its code have them too.
 * @param {string} before The text before the fence.
 * @param {string} inside
 */
export function withoutFencePrefix(before, inside) {
  const start = before.lastIndexOf('\n') + 1;
  const [, indent = '', mark = ''] = FENCE_PREFIX.exec(`${before.slice(start)}\``) ?? [];
  const prefix = indent + ' '.repeat(mark.length);
  const [first, ...lines] = inside.split('\n');
  return prefix && lines.every((line) => line.startsWith(prefix) || prefix.startsWith(line))
    ? [before.slice(0, start) + mark, [first, ...lines.map((line) => line.slice(prefix.length))].join('\n')]
    : [before, inside];
}
