// @ts-check
// Where an invitation leads a guest after the login. It changes no existing account.

import { address } from '../../basics/address.js';
import { say } from '../../widgets/guests/sentences.js';
import { channelLabels } from '../../widgets/guests/terms.js';
import { namesChannel } from './links.js';
import { showScreen } from './screens.js';
import { say as sayOfEntry } from './sentences.js';

/** @param {string} help */
const explain = (help) => showScreen({
  id: 'existing-guest',
  title: say('onlyNewAccounts'),
  help,
  action: sayOfEntry('proceed'),
  submit: async () => {},
});

/**
 * Opens the invitation's first channel that a guest can read, and names those that they can't.
 * @param {Replies.GuestTerms | undefined} terms An invitation for members has none, and is only explained.
 * @param {string} user
 */
export async function enterAsGuest(terms, user) {
  if (!terms) return void (await explain(say('staysGuest', { user })));
  const { channels } = terms;
  const isOpen = await Promise.all(channels.map((channel) => namesChannel({ channel }, user)));
  const first = channels[isOpen.indexOf(true)];
  if (first) history.replaceState(null, '', address(`#${first}`));
  const closed = channelLabels(terms).filter((_, index) => !isOpen[index]);
  if (closed.length) await explain(say('askToBeAdded', { user, channels: closed.join(', ') }));
}
