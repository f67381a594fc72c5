// @ts-check
// The administrators' rows that make a person a guest or a member, and set a guest's end.

import { read } from '../../api/ask.js';
import { element } from '../../basics/dom.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { admitsGuests, hasEnded } from '../../model/names/guests.js';
import { actionRow } from '../../widgets/action-row.js';
import { question } from '../../widgets/question.js';
import { shownName } from './people.js';
import { invitationOffer } from './replaced-invitations.js';
import { lastDay, lastDayField } from '../../widgets/guests/dates.js';
import { say } from '../../widgets/guests/sentences.js';

/**
 * Returns the offer to replace the invitations for members, with a warning about the person's webhooks.
 * @param {import('./dialog.js').AdminDialog} admin
 * @param {string} person
 */
async function demotionOffer(admin, person) {
  const preview = await read('preview_removal', { members: [person] });
  const names = preview.webhooks.map(({ name }) => name).join(', ');
  const cautions = names ? [element('p', { className: 'caution' }, say('lostWebhooks', { names }))] : [];
  const forMembers = preview.invitations.filter(({ guests }) => !guests);
  const offer = invitationOffer(admin, { ...preview, invitations: forMembers });
  return { ...offer, details: [...cautions, ...offer.details] };
}

/**
 * @param {import('./dialog.js').AdminDialog} admin
 * @param {() => Replies.Profile} current
 * @param {() => string[] | undefined} channelsOf Returns the channels that the person has as a guest, or would
 *   keep as one, once they are loaded.
 */
export function guestRows(admin, current, channelsOf) {
  const { board } = admin.account;
  /** @type {(setting: SettingName, value: number | true | null) => Promise<unknown>} */
  const set = (setting, value) => admin.set(setting, value, current().name).then(() => admin.reload());

  /**
   * Says which channels a member keeps as a guest, and that they lose the ones that they have joined
   * themselves. The board lists the kept channels only if joining was ever switched on.
   */
  const keptChannels = () => {
    const channels = channelsOf()?.map((name) => board.shown(`#${name}`)).join(', ');
    if (channels) return `${say('losesJoined')} ${say('keepsChannels', { channels })}`;
    return board.hasJoining ? say('losesJoined') : '';
  };

  const membership = actionRow('membership', say('membership'), () => admin.attempt(async () => {
    const person = current();
    const act = person.guest ? 'makeMember' : 'makeGuest';
    const values = { name: shownName(person) };
    const demotion = person.guest ? undefined : await demotionOffer(admin, person.name);
    const kept = person.guest ? '' : keptChannels();
    question({
      title: say(`${act}Question`, values),
      help: [say(`${act}Help`, values), kept].filter(Boolean).join('\n\n'),
      details: demotion?.details,
      button: say(act),
      async send() {
        await admin.set('visitante', person.guest ? null : true, person.name);
        await demotion?.replaceTicked();
        await demotion?.showNew();
        await admin.reload();
      },
      focusesCancel: true,
    });
  }));

  const end = actionRow('guest-end', say('end'), () => {
    const { field, read: readEnd } = lastDayField(current().guest_until);
    question({
      title: say('end'),
      help: say('endHelp', { name: shownName(current()) }),
      details: [element('label', {}, say('lastDay'), field)],
      button: sayCommon('save'),
      send: () => set('visitante_ate', readEnd()),
    });
    field.focus();
  });

  const show = () => {
    const { guest, guest_until: until = 0, removed, owner, administrator, may_invite: mayInvite } = current();
    const isAccount = !removed && !owner;
    const channels = channelsOf()?.map((name) => board.shown(`#${name}`)).join(', ');
    const reach = channels === undefined ? '' : say(channels ? 'inChannels' : 'inNoChannel', { channels });
    membership.update({
      label: say(guest ? 'makeMember' : 'makeGuest'),
      explanation: guest ? `${say('isGuest')} ${reach}` : say('isMember'),
      hidden: !isAccount || !admitsGuests(board) || Boolean(administrator || mayInvite),
    });
    end.update({
      label: say('changeEnd'),
      explanation: say(!until ? 'noEnd' : hasEnded(until) ? 'hasEnded' : 'lastDayIs', { date: lastDay(until) }),
      hidden: !isAccount || !(guest || until), // an end holds under every policy
    });
  };
  return { rows: [membership.row, end.row], show };
}
