// @ts-check
// A user's avatar: initials on a colour.

import { element } from '../../basics/dom.js';
import { say } from '../../basics/sentences.js';
import { ANONYMOUS_USER } from '../../model/names/anonymous.js';
import { displayName } from '../../model/names/directory.js';
import { ERASED_USER } from '../../model/names/erased.js';
import { hueOf } from '../../model/names/hues.js';
import { initials } from '../../model/names/initials.js';

/**
 * Draws a user's avatar into an element of the class `face`. The colour depends on the user name, so it survives a new display name.
 * @param {HTMLElement} face
 * @param {string} user
 */
export function paintAvatar(face, user) {
  face.textContent = [ERASED_USER, ANONYMOUS_USER].includes(user) ? '?' : initials(displayName(user));
  face.style.setProperty('--hue', `${hueOf(user)}`);
}

/** @param {string} user */
export function avatar(user) {
  const face = element('span', { className: 'face', 'aria-hidden': 'true' });
  paintAvatar(face, user);
  return face;
}

/**
 * Returns the tag that follows a webhook's name, or nothing for a person.
 * @param {Post | undefined} post
 */
export const botTag = (post) => (post?.bot ? [element('span', { className: 'bot' }, say('bot'))] : []);
