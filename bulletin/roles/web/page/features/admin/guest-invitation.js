// @ts-check
// The administrators' form for a guest's invitation: channels, and an end date.

import { element, icon } from '../../basics/dom.js';
import { say as sayOfAdmin } from './sentences.js';
import { createLink, shareBox, validityChoice } from './share.js';
import { lastDayField } from '../../widgets/guests/dates.js';
import { say } from '../../widgets/guests/sentences.js';
import { describeLink } from '../../widgets/guests/terms.js';

/** @typedef {import('./dialog.js').AdminDialog} Admin */

/** @param {Admin} admin */
function showForm(admin) {
  /** @type {import('../../state/store.js').Store} */
  const board = admin.account.board;
  const ticks = board.namedChannels()
    .filter((channel) => !board.secret.has(channel) && !board.archived.has(channel))
    .map((channel) => [channel, board.shown(`#${channel}`)])
    .sort(([, a], [, b]) => a.localeCompare(b))
    .map(([value, title]) => element('label', { className: 'tick' },
      element('input', { type: 'checkbox', name: 'channel', value }), element('bdi', {}, title)));
  const [end, days, box] = [lastDayField(), validityChoice(), element('div')];
  const create = async () => {
    const channels = new FormData(form).getAll('channel').map(String);
    const { url, guests } = await createLink(admin,
      { kind: 'invite', guest: true, channels, guest_until: end.read() ?? undefined, days: Number(days.value) });
    const help = `${describeLink(board, guests)} ${say('linkHelp')}`;
    box.replaceChildren(await shareBox(admin, url, sayOfAdmin('invitationLink'), help));
    box.querySelector('button').focus();
  };
  const onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    admin.attempt(create);
  };
  const back = element('button',
    { type: 'button', id: 'step-back', className: 'plain', onclick: () => admin.open('invite') },
    icon('m12 5-5 5 5 5'), say('back'));
  const heading = element('h3', { tabIndex: -1 }, say('invite'));
  // A link that stayed would seem to have the changed terms.
  const form = element('form', { id: 'guest-form', onsubmit, oninput: () => box.replaceChildren() },
    back, heading,
    element('fieldset', {}, element('legend', {}, say('channels')), element('div', {}, ...ticks),
      element('small', { className: 'muted' }, say('channelsHelp'))),
    element('label', {}, say('lastDay'), end.field),
    element('label', {}, sayOfAdmin('validity'), days),
    element('div', { className: 'controls' }, element('button', {}, sayOfAdmin('createInvitation'))),
    box);
  admin.show({ content: form, load: async () => {} });
  heading.focus();
}

/** @param {Admin} admin Returns the part of the tab "Invite" that leads to the form. */
export const guestSection = (admin) => [
  element('h3', {}, say('guests')),
  element('p', {}, say('inviteHelp')),
  element('div', { className: 'controls' }, element('button',
    { type: 'button', id: 'invite-guest', className: 'outlined', onclick: () => showForm(admin) }, say('invite'))),
];
