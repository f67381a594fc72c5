// @ts-check
// What a space's join link opens: a confirmation for a user who is logged in, or else the login form.

import { insist, random, write } from '../../api/ask.js';
import { address } from '../../basics/address.js';
import { element, find } from '../../basics/dom.js';
import { sentenceTable } from '../../basics/sentence-table.js';
import { readable } from '../../model/names/readable.js';
import { reason } from '../../widgets/question.js';
import { answerOrNull, declineLink, dropLink } from './links.js';
import { login } from './login.js';
import { confirmAsKnownUser, showScreen } from './screens.js';
import { say as sayOfEntry } from './sentences.js';

const say = sentenceTable({
  question: 'Join {space}?',
  help: 'You are logged in as {user}.',
  needsPassword: 'Members need a password. Next, enter or choose one for {user}.',
  anybody: 'You are invited to {space}. Log in, or choose a name and a password if you are new here.',
  asGuest: 'A newcomer joins as a guest, and can read only this space.',
  onlyAccounts: 'You are invited to {space}. Log in with your account to join.',
  noAccount: 'The name or the password is wrong. This link creates no accounts: if you are new here, '
    + 'ask an administrator for an invitation.',
  decline: 'Log in without joining',
  refused: 'You could not join {space}',
});

const submit = async () => {};

/**
 * Has the user log in or confirm, and joins the space. Returns the same as `identify`.
 * @param {string} key
 * @param {Replies.LinkChecked} link
 * @param {string | undefined} known Who used the board in this browser before.
 * @param {string} refused A known user whom the board has just refused, or ''.
 */
export async function joinSpace(key, { which, title, creates_accounts: createsAccounts, guests }, known, refused) {
  const space = readable(title ?? which);
  let user = known ?? '';
  const account = user ? await answerOrNull('settings', { user, mine: true }) : null;
  const memberships = account?.settings?.canais; // missing without a password or a valid login
  // A member is asked too: on a shared device, the link is usually opened by the next pupil.
  const isMember = Object.hasOwn(memberships ?? {}, which);
  const isOther = account && !(await confirmAsKnownUser({
    id: 'join',
    title: isMember ? space : say('question', { space }),
    help: say(memberships ? 'help' : 'needsPassword', { user }),
    action: sayOfEntry(isMember ? 'proceed' : 'join'),
  }));
  const needsLogin = isOther || !memberships;
  if (needsLogin) {
    /** @type {HTMLInputElement} */ (find('login-name')).value = isOther ? '' : user || refused;
    // The tab keeps the link, and its next user may not be the one who opened it.
    const decline = { type: 'button', id: 'decline-join', className: 'plain', onclick: declineLink };
    find('login-form')?.append(element('button', decline, say('decline')));
    const terms = guests && createsAccounts ? ` ${say('asGuest')}` : '';
    const ssoGreeting = say('onlyAccounts', { space }) + (guests?.sso_members ? '' : terms);
    const greeting = say('anybody', { space }) + terms;
    user = await login('', key, createsAccounts ? { ssoGreeting, greeting }
      : { ssoGreeting, greeting: ssoGreeting, refusal: say('noAccount') });
  }
  await enterSpace(key, { which, title }, user);
  return { user, isChecked: needsLogin };
}

/**
 * Joins the space, and puts it into the address.
 * @param {string} key
 * @param {Pick<Replies.LinkChecked, 'which' | 'title'>} link
 * @param {string} user
 */
export async function enterSpace(key, { which, title }, user) {
  const space = readable(title ?? which);
  try {
    const request = { user, key, id: random(16) };
    await insist(() => write('join_space', request));
    history.replaceState(null, '', address(`#${which}`));
  } catch (error) {
    const [help, action] = [reason(error), sayOfEntry('proceed')];
    await showScreen({ id: 'not-joined', title: say('refused', { space }), help, action, submit });
  }
  dropLink();
}
