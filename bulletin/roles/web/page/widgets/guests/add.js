// @ts-check
// Lets a public channel's owner open it to guests.

import { Refused, write } from '../../api/ask.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { say as sayOfNames } from '../../model/names/sentences.js';
import { PeoplePicker } from '../people/picker.js';
import { question } from '../question.js';
import { say } from './sentences.js';

/** @param {import('../../features/channels/forms.js').ChannelView} view */
export function askToAddGuest({ board, source }) {
  const { channel, settings: { papel: roles = {} } } = source;
  // Adding a moderator again would demote them.
  const skips = (/** @type {string} */ user) => !board.profiles.get(user)?.guest || Object.hasOwn(roles, user);
  const picker = new PeoplePicker(board,
    { id: 'guest-names', label: say('guests'), needsPassword: () => true, skips });
  const send = async () => {
    if (!(await picker.commit()) || !picker.users().length) throw new Refused({ description: say('chooseGuest') });
    for (const which of picker.users()) {
      await write('set', { user: board.user, channel, setting: 'papel', which, value: 'membro' });
      picker.remove(which);
    }
    await source.load();
  };
  const help = say('addHelp', { channel: board.shown(`#${channel}`) });
  question({ title: sayOfNames('addGuest'), help, details: [picker.element], button: sayCommon('add'), send });
  picker.input.focus();
}
