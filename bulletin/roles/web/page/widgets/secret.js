// @ts-check
// A box with a credential that the board shows only once. While it is `uncopied`, closing its dialog asks.

import { copy, element } from '../basics/dom.js';
import { say } from '../basics/sentences.js';

/** @type {(label: string, getText: () => string) => HTMLElement} */
export function copyButton(label, getText) {
  const button = element('button', { type: 'button' }, label);
  button.onclick = () => {
    const isCopied = copy(getText());
    button.textContent = say(isCopied ? 'copied' : 'notCopied');
    if (isCopied) button.closest('.secret')?.classList.remove('uncopied');
  };
  return button;
}

/** @type {(label: string, secret: string, ...more: HTMLElement[]) => HTMLElement} */
export function secretBox(label, secret, ...more) {
  const field = element('input', { value: secret, readOnly: true, 'aria-label': label });
  field.onfocus = () => field.select();
  const box = element('div', { className: 'secret uncopied' }, element('p', {}, label),
    element('div', { className: 'add' }, field, copyButton(say('copy'), () => secret)), ...more);
  box.oncopy = (/** @type {Event} */ { target }) => {
    const selected = target === field ? secret.slice(field.selectionStart, field.selectionEnd) : getSelection();
    if (`${selected}`.includes(secret)) box.classList.remove('uncopied');
  };
  return box;
}
