// @ts-check
// A person in a dialog's list.

import { element, row } from '../dom.js';
import { avatar } from '../names/avatar.js';
import { displayName } from '../names/directory.js';

/**
 * @param {string} user
 * @param {string} detail
 * @param {...HTMLElement} controls
 * @returns {HTMLElement}
 */
export function personRow(user, detail, ...controls) {
  const item = row(displayName(user), detail, ...controls);
  item.prepend(element('span', { className: 'person' }, avatar(user), item.firstElementChild));
  return item;
}
