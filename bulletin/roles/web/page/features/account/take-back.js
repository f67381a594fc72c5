// @ts-check
// Lists what outlasts the user's logins, and revokes it: after a new password, or with "Log out everywhere".

import { ignoreRefusal, insist, read, write } from '../../api/ask.js';
import { element, find } from '../../basics/dom.js';
import { dateFormatter, wanted } from '../../basics/locale.js';
import { sentenceTable } from '../../basics/sentence-table.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { question } from '../../widgets/question.js';
import { say as sayAccount } from './sentences.js';

const say = sentenceTable({
  changed: 'Your new password is saved, and your other logins have ended',
  changedHelp: 'These still work. Keep only those that you recognise and need.',
  everywhereHelp: 'This ends your logins on all devices, including this one. If somebody else knows your ' +
    'password, change it instead.',
  legend: 'Revoke what was created with your account',
  revoke: 'Revoke selected',
  proceed: 'Continue',
  more: 'There are more than this list can show. They are revoked too.',
  bot: 'Bot {name}',
  webhook: 'Webhook {name} in #{channel}',
  invite: 'Invitation link',
  reset: 'Password reset link for {name}',
  join: 'Link to join {channel}',
  created: 'Created {time}',
  expires: 'Valid until {time}',
  identity: 'Linked login: {provider}, since {time}.',
  askToUnlink: 'If it is not yours, ask an administrator for a reset link.',
  email: 'E-mail address: {email}',
  removeEmail: 'Remove it',
  removeEmailHelp: 'Choose this if it is not yours, or if somebody else can read it.',
  unlink: 'Unlink it',
  unlinkHelp: 'Choose this if you did not link it yourself.',
});

const dateFormat = dateFormatter(wanted, { dateStyle: 'short', timeStyle: 'short' });

/** @type {(box: HTMLInputElement, label: string, detail: string) => HTMLElement} */
const option = (box, label, detail) =>
  element('label', {}, box, element('span', {}, label, element('small', {}, detail)));

/**
 * Describes the linked identity. Unlinking is not preselected, since it is normally the user's own.
 * @param {Replies.GrantList} list
 * @param {HTMLInputElement} password Is required while unlinking is selected.
 * @returns {HTMLElement[]}
 */
function identityChoice({ provider, linked = 0, may_unlink: mayUnlink }, password) {
  if (!provider) return [];
  const description = say('identity', { provider, time: dateFormat.format(linked * 1000) });
  if (!mayUnlink) return [element('p', {}, `${description} ${say('askToUnlink')}`)];
  const field = element('label', { hidden: true }, sayCommon('password'), password);
  const box = element('input', { type: 'checkbox', id: 'unlink' });
  box.onchange = () => {
    field.hidden = !box.checked;
    password.required = box.checked;
  };
  const choice = option(box, say('unlink'), say('unlinkHelp'));
  return [element('fieldset', { className: 'choice' }, element('legend', {}, description), choice), field];
}

/**
 * Returns a checklist with every grant selected, and a function that applies it and ends the other logins.
 * @param {string} user
 * @param {Replies.GrantList} list
 */
function checklist(user, list) {
  const { grants, more } = list;
  const boxes = grants.map(({ id }) => element('input', { type: 'checkbox', checked: true, value: id }));
  const rows = grants.map(({ kind, name, channel, created, expires }, index) => option(
    boxes[index],
    say(kind, { name, channel }),
    say(expires ? 'expires' : 'created', { time: dateFormat.format((expires || created) * 1000) }),
  ));
  if (more) rows.push(element('p', {}, say('more')));
  const legend = element('legend', {}, say('legend'));
  const details = rows.length ? [element('fieldset', { className: 'choice' }, legend, ...rows)] : [];
  const password = element('input', { type: 'password', autocomplete: 'current-password' });
  details.push(...identityChoice(list, password));
  const removal = element('input', { type: 'checkbox', id: 'remove-email' });
  if (list.email) {
    details.push(element('fieldset', { className: 'choice' },
      element('legend', {}, say('email', { email: list.email })),
      option(removal, say('removeEmail'), say('removeEmailHelp'))));
  }
  const apply = async () => {
    const keep = boxes.filter((box) => !box.checked).map((box) => box.value);
    if (removal.checked) await write('email_options', { user, remove: true });
    else if (list.email) keep.push('email');
    const unlinking = password.required && { unlink_password: password.value };
    await write('end_logins', { user, revoke: true, keep, ...unlinking });
  };
  return { details, apply };
}

/** @param {string} user Has just set a new password. */
export async function reviewGrants(user) {
  const list = await insist(() => read('grants')).catch(ignoreRefusal);
  if (!list) return;
  if (list.email) {
    const email = await insist(() => read('email', { user })).catch(ignoreRefusal);
    // It gets no mail. If a reset has paused its summaries, a dialog of its own follows.
    if (email && !email.summaries && !email.resets) list.email = '';
  }
  const { details, apply } = checklist(user, list);
  if (!details.length) return;
  const button = say(list.grants.length ? 'revoke' : 'proceed');
  question({ title: say('changed'), help: say('changedHelp'), details, button, send: apply,
    isDestructive: list.grants.length > 0 });
}

/** @param {string} user */
export async function logOutEverywhere(user) {
  const { details, apply } = checklist(user, await read('grants'));
  const send = async () => {
    await apply();
    find('leave')?.click();
  };
  const title = sayAccount('logOutEverywhere');
  question({ title, help: say('everywhereHelp'), details, button: sayCommon('logOut'), send,
    isDestructive: true });
}
