// @ts-check
// A person in a dialog's list.

import { element, row } from '../../basics/dom.js';
import { displayName } from '../../model/names/directory.js';
import { avatar } from './avatar.js';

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
