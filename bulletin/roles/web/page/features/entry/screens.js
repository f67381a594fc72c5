// @ts-check
// The screens that a link opens in place of the login form: setup, a new password, and "this link no longer works".

import { Refused, ignoreRefusal, insist, random, read, write } from '../../api/ask.js';
import { hasPassword, objection } from '../../api/passwords.js';
import { address } from '../../basics/address.js';
import { element, find } from '../../basics/dom.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { boardName, showBoardName } from '../../widgets/board-name.js';
import { reason } from '../../widgets/question.js';
import { endLogins, loginFields, requireCookies } from '../account/account.js';
import { offerProviderLogin } from '../../widgets/provider-login.js';
import {
  boardNameField, channelPolicyChoice, labelled, newPasswordField, policyChoice, sharedComputerChoice,
} from './fields.js';
import { declineLink } from './links.js';
import { say } from './sentences.js';

/** @typedef {import('./links.js').Link} Link */

/**
 * Shows a form until `submit` succeeds, and returns its result. A refusal is shown in the form.
 * @template Result
 * @param {{id: string, title: string, help: string, fields?: HTMLElement[], action: string, mayCancel?: boolean, submit: (form: HTMLFormElement) => Promise<Result>}} screen
 * @returns {Promise<Result>}
 */
export function showScreen({ id, title, help, fields = [], action, mayCancel = false, submit }) {
  const [main, loginForm] = /** @type {HTMLElement[]} */ (['login', 'login-form'].map(find));
  const problem = element('p', { className: 'error', role: 'alert' });
  const button = element('button', {}, action);
  const form = element('form', { id, className: 'entry' },
    element('img', { src: 'icon.svg', alt: '', width: 56, height: 56 }), element('h1', {}, title), element('p', { className: 'muted' }, help), ...fields, problem, button);
  const cancel = { type: 'button', className: 'plain', onclick: declineLink };
  if (mayCancel) form.append(element('button', cancel, sayCommon('cancel')));
  document.title = title;
  loginForm.hidden = true;
  main.hidden = false;
  main.append(form);
  form.querySelector('input:not([readonly]), button').focus();
  return new Promise((resolve) => {
    form.onsubmit = async (/** @type {Event} */ event) => {
      event.preventDefault();
      problem.textContent = '';
      Object.assign(button, { disabled: true, textContent: sayCommon('entering') });
      try {
        resolve(await submit(form));
        form.remove();
        loginForm.hidden = false;
        main.hidden = true;
      } catch (error) {
        problem.textContent = reason(error);
        Object.assign(button, { disabled: false, textContent: action });
      }
    };
  });
}

/**
 * Returns a refusal to show, and moves the focus to the field that caused it.
 * @param {HTMLInputElement} input
 * @param {string} description
 */
function blame(input, description) {
  input.focus();
  input.select();
  return new Refused({ description });
}

/**
 * Uses up a link, which logs the user in.
 * @param {string} operation
 * @param {object} fields
 */
async function redeem(operation, fields) {
  requireCookies(); // else the link would be spent on a login that this browser can't keep
  await insist(endLogins);
  const request = { ...fields, ...loginFields(), id: random(16) };
  await insist(() => write(operation, request));
}

/** Returns the channel that the founder will own: the board's oldest public one, or else a new one. */
async function firstChannel() {
  const { channels = [], seqs = [], arquivados: archived = [] } = (await insist(() => read('channels')).catch(ignoreRefusal)) ?? {};
  return channels.find((/** @type {string} */ name, /** @type {number} */ index) => seqs[index] !== null && !archived.includes(name)) ?? sayCommon('firstChannel');
}

/**
 * Returns the channel policy to select at first, or nothing if the board has one that a visitor can't read.
 * @param {boolean} hasAdministrator
 * @returns {Promise<string | undefined>}
 */
async function proposedChannelPolicy(hasAdministrator) {
  const current = (await insist(() => read('settings')).catch(ignoreRefusal))?.settings.criar_canais;
  return hasAdministrator || current === 'nenhum' ? current : 'sem_anuncios';
}

/**
 * Sets the board up, and returns the founder's name.
 * @param {Link} link
 * @param {string} knownUser Who is logged in in this browser, if anybody.
 */
export async function setUp({ key }, knownUser) {
  const about = await insist(() => read('about'));
  const board = Object.assign(boardNameField('setup-board', about.name), { required: true });
  const name = element('input', { id: 'setup-name', value: knownUser, required: true, dir: 'auto', autocomplete: 'username', autocapitalize: 'off', spellcheck: false });
  const password = element('input', { id: 'setup-password' });
  const policy = about.has_administrator || about.policy !== 'aberto' ? about.policy : 'convite'; // "aberto" is what a new board has, not a choice
  const channelPolicy = await proposedChannelPolicy(about.has_administrator);
  /** @param {HTMLFormElement} form */
  const submit = async (form) => {
    const user = name.value === knownUser ? knownUser : name.value.trim().normalize();
    const channel = await firstChannel();
    if (objection(password.value) && !(await hasPassword(user))) throw blame(password, objection(password.value));
    try {
      await redeem('setup', { key, user, password: password.value, board_name: board.value.trim(), ...Object.fromEntries(new FormData(form)), channel, conferir: true });
    } catch (error) {
      if (error instanceof Refused && error.similar) throw blame(name, say('similarName', { name: error.similar }));
      if (error instanceof Refused && error.code === 'senha_errada') throw blame(password, say('nameHasPassword', { name: user }));
      throw error;
    }
    // This may be refused, as during an upgrade.
    await insist(() => write('set', { user, setting: 'limite_ritmo', value: true })).catch(ignoreRefusal);
    showBoardName(board.value.trim());
    history.replaceState(null, '', address(`#${channel}`));
    return user;
  };
  const founder = element('div', { className: 'pair' }, labelled(say('yourName'), name), newPasswordField(say('yourPassword'), password));
  const fields = [labelled(say('boardName'), board), founder, policyChoice(policy), ...(channelPolicy ? [channelPolicyChoice('setup-channels', channelPolicy)] : [])];
  return showScreen({ id: 'setup', title: say('setupTitle'), help: say('setupHelp'), fields, action: say('setUp'), mayCancel: Boolean(knownUser), submit });
}

/**
 * Sets a new password, and returns the user's name.
 * @param {Link} link
 * @param {string} user
 * @param {string} [knownUser] Who is logged in in this browser, if anybody.
 */
export async function resetPassword({ key }, user, knownUser = user) {
  const about = await insist(() => read('about'));
  showBoardName(about.name);
  const name = element('input', { id: 'reset-name', value: user, readOnly: true, dir: 'auto', autocomplete: 'username' });
  const password = element('input', { id: 'reset-password' });
  const submit = async () => {
    if (objection(password.value)) throw blame(password, objection(password.value));
    await redeem('reset_password', { key, user, password: password.value });
    return user;
  };
  const help = knownUser === user ? say('resetHelp', { board: boardName() }) : say('resetOtherHelp', { name: user, known: knownUser });
  const fields = [labelled(say('yourName'), name), newPasswordField(say('newPassword'), password)];
  fields.push(sharedComputerChoice());
  const [title, action] = [say('resetTitle'), say('saveAndLogIn')];
  const done = showScreen({ id: 'reset', title, help, fields, action, mayCancel: true, submit });
  offerProviderLogin(/** @type {HTMLElement} */ (find('reset')), about, { user, key });
  return done;
}

/**
 * Says that a link doesn't work, and waits until the user continues without it.
 * @param {Link} link
 */
export const explainDeadLink = ({ kind }) =>
  showScreen({ id: 'dead-link', title: say('deadTitle'), help: say(`${kind}Dead`), action: say('proceed'), submit: async () => {} });
