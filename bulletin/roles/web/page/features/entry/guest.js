// @ts-check
// Where a guest's invitation leads after the login. It changes no existing account.

import { address } from '../../basics/address.js';
import { readable } from '../../model/names/readable.js';
import { say } from '../../widgets/guests/sentences.js';
import { answerOrNull, namesChannel } from './links.js';
import { showScreen } from './screens.js';
import { say as sayOfEntry } from './sentences.js';

/**
 * Opens the invitation's first channel that a guest can read, and names those that they can't.
 * @param {Replies.GuestTerms} terms
 * @param {string} user
 */
export async function enterAsGuest({ channels }, user) {
  if (!(await answerOrNull('settings', { user, mine: true }))?.settings?.visitante) return;
  const isOpen = await Promise.all(channels.map((channel) => namesChannel({ channel }, user)));
  const first = channels[isOpen.indexOf(true)];
  if (first) history.replaceState(null, '', address(`#${first}`));
  const closed = channels.filter((_, index) => !isOpen[index]).map((channel) => `#${readable(channel)}`);
  if (!closed.length) return;
  const [title, help] = [say('onlyNewAccounts'), say('askToBeAdded', { user, channels: closed.join(', ') })];
  const action = sayOfEntry('proceed');
  await showScreen({ id: 'existing-guest', title, help, action, submit: async () => {} });
}
