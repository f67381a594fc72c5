// @ts-check
// A dialog with a heading, a button that closes it, and content that scrolls.

import { CLOSE, element, icon } from '../basics/dom.js';
import { say } from '../basics/sentences.js';

/**
 * Adds such a dialog to the page, closed.
 * @param {string} id
 * @param {string} title
 * @param {Node[]} content
 * @returns {HTMLDialogElement}
 */
export function panel(id, title, ...content) {
  const close = element('button', { type: 'button', className: 'plain icon', title: say('close'), 'aria-label': say('close'), onclick: () => dialog.close() }, icon(CLOSE));
  const dialog = element('dialog', { id, className: 'panel', 'aria-labelledby': `${id}-title` },
    element('header', {}, element('h2', { id: `${id}-title` }, title), close), ...content);
  document.body.append(dialog);
  return dialog;
}
