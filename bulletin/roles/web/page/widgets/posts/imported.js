// @ts-check
// How posts that were imported from another service are shown.

import { element } from '../../basics/dom.js';
import { say } from '../../basics/sentences.js';

/**
 * Returns the time to show, in seconds: when the board received the post, or the original time of an imported one.
 * @param {Post} post
 */
export const writtenAt = (post) => (post.imported ? post.timestamp : (post.hora_corrigida ?? post.recebido));

/**
 * Returns the tag that follows the author of an imported post, or nothing for any other post.
 * @param {Post | undefined} post
 */
export const importedTag = (post) => (post?.imported ? [element('span', { className: 'imported' }, say('imported'))] : []);
