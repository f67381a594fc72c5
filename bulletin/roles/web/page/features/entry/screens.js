// @ts-check
// The screens that a link opens in place of the login form: a new password, and "this link no longer works".

import { Refused, insist, random, read, write } from '../../api/ask.js';
import { objection } from '../../api/passwords.js';
import { element, find } from '../../basics/dom.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { boardName, showBoardName } from '../../widgets/board-name.js';
import { reason } from '../../widgets/question.js';
import { endLogins, loginFields, requireCookies } from '../account/account.js';
import { offerProviderLogin } from '../../widgets/provider-login.js';
import { labelled, newPasswordField, sharedComputerChoice } from './fields.js';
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
  const form = element('form', { id, className: 'entry', 'aria-label': title },
    element('img', { src: 'icon.svg', alt: '', width: 56, height: 56 }), element('h1', {}, title), element('p', { id: `${id}-help`, className: 'muted' }, help), ...fields, problem, button);
  const cancel = { type: 'button', className: 'plain', onclick: declineLink };
  if (mayCancel) form.append(element('button', cancel, sayCommon('cancel')));
  document.title = title;
  loginForm.hidden = true;
  main.hidden = false;
  loginForm.after(form);
  const first = form.querySelector('input:not([readonly]), button');
  first.setAttribute('aria-describedby', `${id}-help ${first.getAttribute('aria-describedby') ?? ''}`.trim());
  first.focus();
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
 * Asks the user of this browser to confirm what a link does. Returns false if somebody else has opened it.
 * @param {{id: string, title: string, help: string, action: string}} screen
 * @returns {Promise<boolean>}
 */
export function confirmAsKnownUser(screen) {
  let isKnownUser = true;
  const answer = showScreen({ ...screen, mayCancel: true, submit: async () => isKnownUser });
  const onclick = () => void (isKnownUser = false);
  find(screen.id)?.lastElementChild
    ?.before(element('button', { id: 'not-me', className: 'plain', onclick }, say('notMe')),
      element('p', { className: 'muted' }, say('notMeHelp')));
  return answer;
}

/**
 * Returns a refusal to show, and moves the focus to the field that caused it.
 * @param {HTMLInputElement} input
 * @param {string} description
 */
export function blame(input, description) {
  input.focus();
  input.select();
  return new Refused({ description });
}

/**
 * Uses up a link, which logs the user in.
 * @param {'setup' | 'reset_password'} operation
 * @param {Requests.Setup | Requests.ResetPassword} fields
 */
export async function redeem(operation, fields) {
  requireCookies(); // else the link would be spent on a login that this browser can't keep
  await insist(endLogins);
  /** @type {typeof fields} */
  const request = { ...fields, ...loginFields(), id: random(16) };
  await insist(() => write(operation, request));
}

/**
 * Sets a new password, and returns the user's name.
 * @param {Link} link
 * @param {string} user
 * @param {string} [knownUser] Who is logged in in this browser, if anybody.
 */
export async function resetPassword({ key }, user, knownUser = user, isMailed = false) {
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
  if (!isMailed) offerProviderLogin(/** @type {HTMLElement} */ (find('reset')), about, { user, key });
  return done;
}

/**
 * Says that a link doesn't work, and waits until the user continues without it.
 * @param {Link} link
 */
export const explainDeadLink = ({ kind }) =>
  showScreen({ id: 'dead-link', title: say('deadTitle'), help: say(`${kind}Dead`), action: say('proceed'), submit: async () => {} });
