// @ts-check
// The screens of a teacher's invitation: a confirmation for a user who is logged in, or else the login form.

import { insist, random, write } from '../../api/ask.js';
import { element, find } from '../../basics/dom.js';
import { sentenceTable } from '../../basics/sentence-table.js';
import { local } from '../../basics/storage.js';
import { reason } from '../../widgets/question.js';
import { STEPS_DISMISSED } from '../welcome/welcome.js';
import { answerOrNull, declineLink, dropLink } from './links.js';
import { login } from './login.js';
import { confirmAsKnownUser, showScreen } from './screens.js';
import { say as sayOfEntry } from './sentences.js';

const say = sentenceTable({
  question: 'Become a teacher?',
  help: 'You are logged in as {user}. This invitation works once, so cancel if it is for somebody else.',
  accept: 'Accept the invitation',
  greeting: 'You are invited as a teacher. Log in, or choose a name and a password if you are new here.',
  ssoGreeting: 'You are invited as a teacher. Log in to accept.',
  decline: 'Log in without accepting',
  refused: 'You could not become a teacher',
});

const submit = async () => {};

/**
 * Has the user log in or confirm, and accepts the invitation. Returns the same as `identify`.
 * @param {string} key
 * @param {string | undefined} known The user who used the board in this browser before.
 * @param {string} refused A known user whom the board has just refused, or ''.
 */
export async function joinAsTeacher(key, known, refused) {
  let user = known ?? '';
  const account = user ? await answerOrNull('settings', { user, mine: true }) : null;
  const isLoggedIn = Boolean(account?.settings?.canais); // missing without a password or a valid login
  const [title, help, action] = [say('question'), say('help', { user }), say('accept')];
  const needsLogin = !isLoggedIn || !(await confirmAsKnownUser({ id: 'become-teacher', title, help, action }));
  if (needsLogin) {
    /** @type {HTMLInputElement} */ (find('login-name')).value = isLoggedIn ? '' : user || refused;
    const decline = { type: 'button', className: 'plain', onclick: declineLink };
    find('login-form')?.append(element('button', decline, say('decline')));
    user = await login('', key, { greeting: say('greeting'), ssoGreeting: say('ssoGreeting') });
  }
  await acceptInvitation(key, user);
  return { user, isChecked: needsLogin };
}

/**
 * @param {string} key
 * @param {string} user
 */
export async function acceptInvitation(key, user) {
  try {
    const request = { user, key, id: random(16) };
    await insist(() => write('accept_invitation', request));
    local.remove(STEPS_DISMISSED); // A colleague may have dismissed them in this browser.
  } catch (error) {
    const [help, action] = [reason(error), sayOfEntry('proceed')];
    await showScreen({ id: 'not-accepted', title: say('refused'), help, action, submit });
  }
  dropLink();
}
