// @ts-check
// How posts that were imported from another service are shown.

import { element } from '../../basics/dom.js';
import { say } from '../../basics/sentences.js';

/**
 * Returns the tag that follows the author of an imported post, or nothing for any other post.
 * @param {Post | undefined} post
 */
export const importedTag = (post) => (post?.imported ? [element('span', { className: 'imported' }, say('imported'))] : []);
