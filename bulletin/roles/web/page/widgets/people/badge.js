// @ts-check
// The badges of administrators and of a channel's staff. They are made of drawings and colours, which no name can have.

import { element, icon } from '../../basics/dom.js';
import { displayName } from '../../model/names/directory.js';
import { say } from '../../model/names/sentences.js';

const SHIELD = 'M10 2 3.5 4.5v5c0 4 2.7 7 6.5 8.5 3.8-1.5 6.5-4.5 6.5-8.5v-5z';

export const badge = () => element('span', { className: 'admin-badge' }, icon(SHIELD), say('administrator'));

/**
 * Returns the badge that follows the author's name, or nothing.
 * @param {Post | undefined} post
 */
export const badgeOf = (post) => (post?.administrator ? [badge()] : []);

/**
 * Returns only the badge's shield, which stands before the author's name in a single line, or nothing.
 * @param {Post | undefined} post
 */
export const shieldOf = (post) =>
  (post?.administrator ? [element('span', { className: 'admin-shield', role: 'img', 'aria-label': say('administrator'), title: say('administrator') }, icon(SHIELD))] : []);

/**
 * Returns how a screen reader announces the author of a new post.
 * @param {Post} post
 */
export const spokenAuthor = (post) => say(post.administrator ? 'fromAdministrator' : 'from', { name: displayName(post.src ?? post.user) });

const CAP = 'M10 3 0 8l10 5 10-5zM4 12v3q6 4 12 0v-3l-6 3z';

/** Anybody can own a space, so show this only inside the post's own channel. */
export const staffBadge = () => element('span', { className: 'staff-badge' }, icon(CAP), say('staff'));
