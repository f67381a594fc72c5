// @ts-check
// A dialog with a heading, a button that closes it, and content that scrolls.

import { CLOSE, element, icon } from '../basics/dom.js';
import { say } from '../basics/sentences.js';

/** @param {HTMLDialogElement} dialog Closes it, unless dismissal.js has a question first. */
function requestClose(dialog) {
  if (dialog.dispatchEvent(new Event('cancel', { cancelable: true }))) dialog.close();
}

/**
 * Adds such a dialog to the page, closed.
 * @param {string} id
 * @param {string} title
 * @param {Node[]} content
 * @returns {HTMLDialogElement}
 */
export function panel(id, title, ...content) {
  const close = element('button', { type: 'button', className: 'plain icon', title: say('close'), 'aria-label': say('close'), onclick: () => requestClose(dialog) }, icon(CLOSE));
  const dialog = element('dialog', { id, className: 'panel', 'aria-labelledby': `${id}-title` },
    element('header', {}, element('h2', { id: `${id}-title` }, title), close), ...content);
  document.body.append(dialog);
  return dialog;
}

/** @param {HTMLDialogElement} dialog Opens it. A click outside closes it, and closing removes it. */
export function showOnce(dialog) {
  dialog.onclick = ({ target, offsetX: x, offsetY: y }) => {
    const isOutside = x < 0 || y < 0 || x > dialog.offsetWidth || y > dialog.offsetHeight;
    if (target === dialog && isOutside) requestClose(dialog);
  };
  dialog.onclose = () => dialog.remove();
  document.body.append(dialog);
  dialog.showModal();
}

/** @param {HTMLDialogElement} dialog Opens it beside the conversation if there is room, and else over it. */
export function showBeside(dialog) {
  const hasRoom = matchMedia('(min-width: 70rem)');
  for (const other of document.querySelectorAll('dialog')) {
    if (other === dialog || !other.matches('.beside[open]')) continue;
    requestClose(other);
    if (other.open) return;
  }
  if (dialog.open) return;
  dialog.classList.toggle('beside', hasRoom.matches);
  if (!hasRoom.matches) return dialog.showModal();
  dialog.show();
  hasRoom.addEventListener('change', () => {
    if (!dialog.matches('.beside[open]')) return;
    if (document.querySelector('dialog:modal')) return dialog.close(); // it must not cover a question
    dialog.open = false; // unlike `close`, this sends no event, so what was typed outlasts turning a tablet
    showBeside(dialog);
  }, { once: true });
}

/** @param {HTMLDialogElement} dialog Closes it, unless the conversation is visible beside it. */
export function uncover(dialog) {
  if (!dialog.matches('.beside')) dialog.close();
}
