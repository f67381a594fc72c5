// @ts-check
// Form fields of the setup screen, the reset screen and the board's settings.

import { element, icon } from '../dom.js';
import { say } from './sentences.js';

const EYE = 'M2 10s3-5.5 8-5.5 8 5.5 8 5.5-3 5.5-8 5.5S2 10 2 10zM10 7.75a2.25 2.25 0 1 0 0 4.5 2.25 2.25 0 0 0 0-4.5z';
const POLICIES = /** @type {const} */ (['convite', 'contas', 'aberto']);

/**
 * @param {string} label
 * @param {HTMLInputElement} input It needs an id.
 * @param {...HTMLElement} buttons Shown inside the input, at its end.
 */
export const labelled = (label, input, ...buttons) =>
  element('div', { className: 'labelled' }, element('label', { htmlFor: input.id }, label), input, ...buttons);

/**
 * A field for a new password. A button reveals it, so it need not be typed twice.
 * @param {string} id
 * @param {string} label
 * @returns {[HTMLElement, HTMLInputElement]}
 */
export function newPasswordField(id, label) {
  const input = element('input', { id, type: 'password', required: true, placeholder: say('passwordHint'), autocomplete: 'new-password', autocapitalize: 'off', spellcheck: false });
  const reveal = element('button', { type: 'button', className: 'plain icon', title: say('showPassword'), 'aria-label': say('showPassword'), 'aria-pressed': 'false' }, icon(EYE));
  reveal.onclick = () => {
    input.type = input.type === 'password' ? 'text' : 'password';
    reveal.setAttribute('aria-pressed', input.type === 'text');
  };
  return [labelled(label, input, reveal), input];
}

/** @param {string} chosen The access policy that is selected at first. */
export const policyChoice = (chosen) =>
  element('fieldset', { className: 'choice' }, element('legend', {}, say('whoMayJoin')), ...POLICIES.map((value) =>
    element('label', {},
      element('input', { type: 'radio', name: 'policy', value, defaultChecked: value === chosen }),
      element('span', {}, say(value), element('small', {}, say(`${value}Help`))))));

export const boardNameField = (/** @type {string} */ id, /** @type {string} */ name) =>
  element('input', { id, defaultValue: name, dir: 'auto', maxLength: 64, placeholder: say('boardNameHint'), autocomplete: 'off' });
