// @ts-check
// Form fields of the screens that a link opens, and of the board's settings.

import { element, icon } from '../../basics/dom.js';
import { chooseShared, wantsShared } from '../../basics/shared-computer.js';
import { say } from './sentences.js';

const EYE = 'M2 10s3-5.5 8-5.5 8 5.5 8 5.5-3 5.5-8 5.5S2 10 2 10zM10 7.75a2.25 2.25 0 1 0 0 4.5 2.25 2.25 0 0 0 0-4.5z';
const POLICIES = /** @type {const} */ (['convite', 'contas', 'aberto']);
const CHANNEL_POLICIES = /** @type {const} */ (['todos', 'sem_anuncios', 'nenhum']);

/**
 * @param {string} label
 * @param {HTMLInputElement} input It needs an id.
 * @param {...HTMLElement} buttons Shown inside the input, at its end.
 */
export const labelled = (label, input, ...buttons) =>
  element('div', { className: 'labelled' }, element('label', { htmlFor: input.id }, label), input, ...buttons);

/**
 * Makes an input ask for a new password, and returns it with its label. A button reveals the password, so it need not be typed twice.
 * @param {string} label
 * @param {HTMLInputElement} input
 */
export function newPasswordField(label, input) {
  Object.assign(input, { type: 'password', required: true, placeholder: say('passwordHint'), autocomplete: 'new-password', autocapitalize: 'off', spellcheck: false });
  const reveal = element('button', { type: 'button', className: 'plain icon', title: say('showPassword'), 'aria-label': say('showPassword'), 'aria-pressed': 'false' }, icon(EYE));
  reveal.onclick = () => {
    input.type = input.type === 'password' ? 'text' : 'password';
    reveal.setAttribute('aria-pressed', input.type === 'text');
  };
  return labelled(label, input, reveal);
}

export function sharedComputerChoice() {
  const onchange = () => chooseShared(box.checked);
  const box = element('input', { type: 'checkbox', checked: wantsShared(), autocomplete: 'off', onchange });
  addEventListener('storage', () => (box.checked = wantsShared()));
  return element('label', { className: 'tick shared' }, box,
    element('span', {}, say('shared'), element('small', {}, say('sharedHelp'))));
}

/** @param {string} chosen The access policy that is selected at first. */
export const policyChoice = (chosen) =>
  element('fieldset', { className: 'choice' }, element('legend', {}, say('whoMayJoin')), ...POLICIES.map((value) =>
    element('label', {},
      element('input', { type: 'radio', name: 'policy', value, defaultChecked: value === chosen }),
      element('span', {}, say(value), element('small', {}, say(`${value}Help`))))));

/**
 * @param {string} id
 * @param {string} chosen The channel policy that is selected at first.
 */
export const channelPolicyChoice = (id, chosen) =>
  labelled(say('whichChannels'), element('select', { id, name: 'channel_policy' },
    ...CHANNEL_POLICIES.map((value) => element('option', { value, defaultSelected: value === chosen }, say(value)))));

export const boardNameField = (/** @type {string} */ id, /** @type {string} */ name) =>
  element('input', { id, defaultValue: name, dir: 'auto', placeholder: say('boardNameHint'), autocomplete: 'off' });
