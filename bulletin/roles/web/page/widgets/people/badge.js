// @ts-check
// The badges of administrators, teachers and guests. They are made of drawings and colours, which no name can have.

import { element, icon } from '../../basics/dom.js';
import { displayName } from '../../model/names/directory.js';
import { isByGuest } from '../../model/names/guests.js';
import { say } from '../../model/names/sentences.js';
import { isByTeacher } from '../../model/names/teachers.js';

const SHIELD = 'M10 2 3.5 4.5v5c0 4 2.7 7 6.5 8.5 3.8-1.5 6.5-4.5 6.5-8.5v-5z';
const CAP = 'M10 3 0 8l10 5 10-5zM4 12v3q6 4 12 0v-3l-6 3z';

export const badge = () => element('span', { className: 'admin-badge' }, icon(SHIELD), say('administrator'));

export const teacherBadge = () => element('span', { className: 'teacher-badge' }, icon(CAP), say('teacher'));

export const guestBadge = () => element('span', { className: 'guest-badge' }, say('guest'));

/**
 * Returns the one badge that follows the author's name, or nothing.
 * @param {Post | undefined} post
 * @param {boolean} isByModerator Anybody can own a space, so pass this only inside the post's own channel.
 */
export function badgeOf(post, isByModerator = false) {
  if (post?.administrator) return [badge()];
  if (post && isByTeacher(post)) return [teacherBadge()];
  if (isByModerator) return [element('span', { className: 'moderator-mark muted' }, say('moderator'))];
  return post && isByGuest(post) ? [guestBadge()] : [];
}

/** @type {(className: string, label: string, drawing: string) => HTMLElement[]} */
const symbol = (className, label, drawing) =>
  [element('span', { className, role: 'img', 'aria-label': label, title: label }, icon(drawing))];

/**
 * Returns only the badge's shield or cap, which stands before the author's name in a single line, or nothing.
 * @param {Post | undefined} post
 */
export function shieldOf(post) {
  if (post?.administrator) return symbol('admin-shield', say('administrator'), SHIELD);
  return post && isByTeacher(post) ? symbol('teacher-cap', say('teacher'), CAP) : [];
}

/**
 * Returns how a screen reader announces the author of a new post.
 * @param {Post} post
 */
export function spokenAuthor(post) {
  const sentence = post.administrator ? 'fromAdministrator' : isByTeacher(post) ? 'fromTeacher' : 'from';
  return say(sentence, { name: displayName(post.src ?? post.user) });
}
