// @ts-check
// Replaces the invitations with which a removed person could return under another name.

import { Refused, write } from '../../api/ask.js';
import { element } from '../../basics/dom.js';
import { sentenceTable } from '../../basics/sentence-table.js';
import { readable } from '../../model/names/readable.js';
import { describeLink } from '../../widgets/guests/terms.js';
import { createLink, shareBox } from './share.js';

const say = sentenceTable({
  offer: 'Also replace these invitations, so that they can’t return under another name',
  board: 'Invitation to the board',
  guests: 'Invitation for guests',
  code: 'The invitation code stops working.',
  title: 'New invitations',
  help: 'Pass it on to those who have yet to join. It can’t be shown again.',
  proceed: 'Done',
});

const DAY_SECONDS = 86400;
const DAYS_MAX = 365;

/**
 * @typedef {import('./dialog.js').AdminDialog} Admin
 * @typedef {object} Place The board, a space, or what one invitation opens to guests.
 * @property {string} space
 * @property {string} label
 * @property {Replies.UsableInvitation[]} links
 * @property {Replies.GuestTerms} [guests]
 */

/**
 * Revokes a place's links, and returns a new one that lasts as long, and opens no more.
 * @param {Admin} admin
 * @param {Place} place
 */
async function replace(admin, { space, links, guests }) {
  const seconds = Math.max(...links.map(({ expires }) => expires)) - Date.now() / 1000;
  const days = links.length ? Math.min(DAYS_MAX, Math.max(1, Math.ceil(seconds / DAY_SECONDS))) : undefined;
  // As the administrator's own, the new link would be able to do more than a teacher's.
  if (space) return createLink(admin, { kind: 'join', space, days, replace: true, like: links[0].id });
  for (const { id } of links) {
    await write('revoke_link', { user: admin.user, link: id }).catch((error) => {
      if (!(error instanceof Refused && error.code === 'link_invalido')) throw error; // else it is gone already
    });
  }
  const terms = guests && { guest: true, channels: guests.channels, guest_until: guests.until };
  return createLink(admin, { kind: 'invite', days, ...terms });
}

/**
 * Returns the `details` for the removal's question. `apply` follows the removal, and shows the new links.
 * @param {Admin} admin
 * @param {Pick<Replies.RemovalPreview, 'invitations' | 'has_code'>} preview
 */
export function invitationOffer(admin, { invitations, has_code: hasCode }) {
  const forGuests = invitations.filter(({ space, guests }) => guests && !space);
  const others = invitations.filter((link) => !forGuests.includes(link));
  const spaces = new Set([...(hasCode ? [''] : []), ...others.map(({ space }) => space)]);
  /** @type {Place[]} */
  const places = [...spaces].map((space) => {
    const links = others.filter((link) => link.space === space);
    return { space, links, label: space ? readable(links[0].title) : say('board') };
  });
  for (const link of forGuests) {
    places.push({ space: '', links: [link], label: say('guests'), guests: link.guests });
  }
  const box = element('input', { type: 'checkbox', id: 'replace-invitations', checked: true });
  const section = element('div', { id: 'replaced-invitations', className: 'affected' },
    element('label', { className: 'tick' }, box, element('span', {}, say('offer'))),
    element('ul', { tabIndex: 0 }, ...places.map(({ space, label, guests }) =>
      element('li', {}, element('bdi', {}, label), hasCode && !space && !guests ? `. ${say('code')}` : ''))));

  const apply = async () => {
    if (!box.checked || !places.length) return;
    if (hasCode) await write('set', { user: admin.user, setting: 'convite', value: null });
    const created = [];
    for (const place of places) created.push(await replace(admin, place));
    const boxes = [];
    for (const [index, { label, space }] of places.entries()) {
      const { url, guests } = created[index];
      const help = `${describeLink(admin.account.board, guests, Boolean(space))} ${say('help')}`;
      boxes.push(await shareBox({ user: admin.user }, url, label, help));
    }
    const heading = element('h3', { tabIndex: -1 }, say('title'));
    const done = element('button', { type: 'button', onclick: () => admin.open('people') }, say('proceed'));
    const content = element('div', { id: 'new-invitations' }, heading, ...boxes,
      element('div', { className: 'controls' }, done));
    box.closest('dialog')?.close();
    await admin.show({ content, load: async () => {} });
    heading.focus();
  };
  return { details: /** @type {HTMLElement[]} */ (places.length ? [section] : []), apply };
}
