// @ts-check
// Finds out who uses the page: by a setup or reset link, from an earlier visit, or by the login form.

import { address } from '../../basics/address.js';
import { answerOrNull, checkLink, dropLink, namesChannel, takeLink } from './links.js';
import { login } from './login.js';

/** @param {import('./links.js').Link} link */
function openAsChannel({ channel }) {
  dropLink();
  history.replaceState(null, '', address(`#${channel}`));
}

/**
 * If the user is a guest who has opened an invitation, leads them to its channels, or says why it can't.
 * @param {Awaited<ReturnType<typeof checkLink>>} checked
 * @param {string} user
 */
async function followIfGuest(checked, user) {
  if (checked?.kind !== 'invite') return;
  const reply = await answerOrNull('settings', { user, mine: true });
  if (reply?.settings?.visitante) await (await import('./guest.js')).enterAsGuest(checked.guests, user);
}

/**
 * Goes on to the link that was opened before a login through the provider, or pasted during a login.
 * @param {string} user
 * @param {import('./links.js').Link | null} link
 */
async function continueWithLink(user, link) {
  const valid = link?.kind === 'join' && (await checkLink(link));
  if (valid) await (await import('./join.js')).enterSpace(link.key, valid, user);
  else if (link?.kind === 'join') {
    dropLink();
    await (await import('./screens.js')).explainDeadLink(link);
  } else if (link?.kind === 'invite') {
    const invitation = await checkLink(link);
    if (invitation?.teacher) await (await import('./teacher.js')).acceptInvitation(link.key, user);
    else await followIfGuest(invitation, user);
  }
  return { user, isChecked: true, isReset: link?.kind === 'reset' };
}

/**
 * Returns the user's name, and whether the board has just accepted it.
 * @param {string | undefined} known Who used the board in this browser before.
 * @param {string} refused A known user whom the board has just refused, or ''.
 * @param {string} arrived The user who has just logged in through the single sign-on provider, or ''.
 * @returns {Promise<{user: string, isChecked: boolean, isReset?: boolean}>}
 */
export async function identify(known, refused, arrived) {
  const withoutLink = async () =>
    (known ? { user: known, isChecked: false } : continueWithLink(await login(refused), takeLink()));
  const link = takeLink();
  if (arrived) return continueWithLink(arrived, link);
  if (!link) return withoutLink();
  const valid = await checkLink(link);
  if (!valid && (await namesChannel(link, known))) {
    openAsChannel(link);
    return withoutLink();
  }
  if (valid?.teacher) return (await import('./teacher.js')).joinAsTeacher(link.key, known, refused);
  // Members open the invitation again to get to the board. It stays pending, in case the board refuses the known name.
  if (link.kind === 'invite' && known) {
    await followIfGuest(valid, known);
    return withoutLink();
  }

  const screens = await import('./screens.js');
  if (!valid) {
    dropLink();
    await screens.explainDeadLink(link);
    const identity = await withoutLink();
    if (!known && (await namesChannel(link, identity.user))) openAsChannel(link); // a channel that only members can see
    return identity;
  }
  if (link.kind === 'join') return (await import('./join.js')).joinSpace(link.key, valid, known, refused);
  const user = await {
    setup: async () => (await import('./setup.js')).setUp(link, valid, known ?? ''),
    reset: () => screens.resetPassword(link, valid.which, known, valid.mailed),
    invite: async () => login(refused, link.key,
      valid.guests && (await import('../../widgets/guests/terms.js')).greetGuest(valid.guests)),
  }[link.kind]();
  await followIfGuest(valid, user);
  return { user, isChecked: true, isReset: link.kind === 'reset' };
}
