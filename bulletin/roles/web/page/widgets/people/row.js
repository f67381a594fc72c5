// @ts-check
// A person in a dialog's list. The name opens their card, like an author's.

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
  const properties = { type: 'button', className: 'plain person', 'aria-haspopup': 'dialog' };
  item.prepend(element('button', { ...properties, 'data-user': user }, avatar(user), item.firstElementChild));
  return item;
}
