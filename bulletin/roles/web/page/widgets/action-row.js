// @ts-check

import { element } from '../basics/dom.js';

/**
 * A row with a title, an explanation and a button.
 * Its elements stay when its texts change, so the button keeps the focus.
 * @param {string} id
 * @param {string} title
 * @param {() => unknown} onclick
 * @param {...HTMLElement} controls Shown before the button.
 */
export function actionRow(id, title, onclick, ...controls) {
  const help = element('small', { id: `${id}-help`, className: 'muted', 'aria-live': 'polite' });
  const button =
    element('button', { type: 'button', id, className: 'outlined', 'aria-describedby': help.id, onclick });
  const row = element('li', {}, element('div', {}, element('h4', {}, title), help),
    element('div', { className: 'controls' }, ...controls, button));
  /** @param {{label: string, explanation: string, hidden?: boolean, disabled?: boolean}} state */
  const update = ({ label, explanation, hidden = false, disabled = false }) => {
    if (help.textContent !== explanation) help.textContent = explanation;
    if (button.textContent !== label) button.textContent = label;
    button.disabled = disabled;
    row.hidden = hidden;
  };
  return { row, button, update };
}
