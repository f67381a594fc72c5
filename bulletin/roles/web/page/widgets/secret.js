// @ts-check
// A box with a credential that the board shows only once.

import { copy, element } from '../basics/dom.js';
import { say } from '../basics/sentences.js';

/** @type {(label: string, getText: () => string) => HTMLElement} */
export function copyButton(label, getText) {
  const button = element('button', { type: 'button' }, label);
  button.onclick = () => (button.textContent = say(copy(getText()) ? 'copied' : 'notCopied'));
  return button;
}

/** @type {(label: string, secret: string, ...more: HTMLElement[]) => HTMLElement} */
export function secretBox(label, secret, ...more) {
  const field = element('input', { value: secret, readOnly: true, 'aria-label': label });
  field.onfocus = () => field.select();
  return element('div', { className: 'secret' }, element('p', {}, label),
    element('div', { className: 'add' }, field, copyButton(say('copy'), () => secret)), ...more);
}
