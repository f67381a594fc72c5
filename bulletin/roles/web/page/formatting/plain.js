// @ts-check
// A post as plain text, for quotes, pins and search results.

import { inWords } from '../files.js';
import { blocks, parts } from '../markup.js';
import { withoutMention } from '../replies/mention.js';
import { beginning } from '../text.js';

/**
 * Returns a text without its formatting marks.
 * @param {string} text
 */
export function withoutMarks(text) {
  const lines = blocks(text).map((/** @type {{kind: string, text: string, mark?: string}} */ block) => {
    const words = parts(block, '').map((/** @type {{text: string}} */ part) => part.text).join('');
    return (block.mark?.replace(/^- +/, '• ') ?? '') + words;
  });
  return lines.join('\n');
}

/**
 * Returns the beginning of a post on one line, without formatting marks.
 * @param {Post} post
 * @param {number} length
 */
export function excerpt(post, length) {
  const message = post.responde && post.type === 'channel' ? withoutMention(post.message) : post.message;
  return beginning(withoutMarks(inWords({ ...post, message })).replace(/\s+/g, ' ').trim(), length);
}
