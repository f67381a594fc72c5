// @ts-check
// A user's avatar: initials on a colour, or a photo.

import { element } from '../../basics/dom.js';
import { say } from '../../basics/sentences.js';
import { ANONYMOUS_USER } from '../../model/names/anonymous.js';
import { displayName } from '../../model/names/directory.js';
import { ERASED_USER } from '../../model/names/erased.js';
import { hueOf } from '../../model/names/hues.js';
import { initials } from '../../model/names/initials.js';
import { addPhoto } from './photos.js';

/**
 * Draws a user's avatar into an element of the class `face`. The colour depends on the user name, so it survives a new display name.
 * @param {HTMLElement} face
 * @param {string} user
 * @param {{bot?: boolean, anonymous?: boolean}} [post] A webhook's post gets no photo, since a person may
 *   have the same name as the webhook.
 */
export function paintAvatar(face, user, post) {
  const isNameless = [ERASED_USER, ANONYMOUS_USER].includes(user);
  face.textContent = isNameless ? '?' : initials(displayName(user));
  face.style.setProperty('--hue', `${hueOf(user)}`);
  addPhoto(face, isNameless || post?.bot || post?.anonymous ? '' : user);
}

/**
 * @param {string} user
 * @param {Parameters<typeof paintAvatar>[2]} [post]
 */
export function avatar(user, post) {
  const face = element('span', { className: 'face', 'aria-hidden': 'true' });
  paintAvatar(face, user, post);
  return face;
}

/**
 * Returns the tag that follows a webhook's name, or nothing for a person.
 * @param {Post | undefined} post
 */
export const botTag = (post) => (post?.bot ? [element('span', { className: 'bot' }, say('bot'))] : []);
