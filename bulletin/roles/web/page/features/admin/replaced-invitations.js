// @ts-check
// Replaces the invitations with which a removed or demoted person could return under another name.

import { Refused, write } from '../../api/ask.js';
import { element } from '../../basics/dom.js';
import { sentenceTable } from '../../basics/sentence-table.js';
import { displayName } from '../../model/names/directory.js';
import { readable } from '../../model/names/readable.js';
import { lastDay } from '../../widgets/guests/dates.js';
import { say as sayOfGuests } from '../../widgets/guests/sentences.js';
import { describeLink } from '../../widgets/guests/terms.js';
import { say as sayOfAdmin } from './sentences.js';
import { createLink, shareBox } from './share.js';
import { time } from './times.js';

const say = sentenceTable({
  offer: 'Also replace these invitations, so that they can’t return under another name',
  board: 'Invitation to the board',
  space: 'Link to the space {space}',
  guests: 'Invitation for guests',
  guestsOf: 'Invitation for guests: {channels}',
  code: 'The invitation code stops working.',
  title: 'New invitations',
  help: 'Pass it on to those who have yet to join. It can’t be shown again.',
  proceed: 'Done',
});

const DAY_SECONDS = 86400;
const DAYS_MAX = 365;

/**
 * @typedef {import('./dialog.js').AdminDialog} Admin
 * @typedef {Pick<Replies.RemovalPreview, 'invitations' | 'has_code'>} Invitations
 * @typedef {object} Place The board, a space, or what one invitation opens to guests.
 * @property {string} space
 * @property {string} label
 * @property {Replies.UsableInvitation[]} links
 * @property {Replies.GuestTerms} [guests]
 * @property {boolean} [hasCode] Whether the invitation code admits to it too.
 */

/**
 * Revokes a place's links, and returns a new one that lasts as long, and opens no more.
 * @param {Admin} admin
 * @param {Place} place
 */
async function replace(admin, { space, links, guests, hasCode }) {
  const seconds = Math.max(...links.map(({ expires }) => expires)) - Date.now() / 1000;
  const days = links.length ? Math.min(DAYS_MAX, Math.max(1, Math.ceil(seconds / DAY_SECONDS))) : undefined;
  // As the administrator's own, the new link would be able to do more than a teacher's.
  if (space) return createLink(admin, { kind: 'join', space, days, replace: true, like: links[0].id });
  if (hasCode) await write('set', { user: admin.user, setting: 'convite', value: null });
  for (const { id } of links) {
    await write('revoke_link', { user: admin.user, link: id }).catch((error) => {
      if (!(error instanceof Refused && error.code === 'link_invalido')) throw error; // else it is gone already
    });
  }
  const terms = guests && { guest: true, channels: guests.channels, guest_until: guests.until };
  return createLink(admin, { kind: 'invite', days, ...terms });
}

/**
 * Groups the links by what replaces them. Each invitation for guests has its own terms, so it stays apart.
 * @param {Admin} admin
 * @param {Invitations} preview
 * @returns {Place[]}
 */
function placesOf(admin, { invitations, has_code: hasCode }) {
  const forGuests = invitations.filter(({ space, guests }) => guests && !space);
  const others = invitations.filter((link) => !forGuests.includes(link));
  const spaces = new Set([...(hasCode ? [''] : []), ...others.map(({ space }) => space)]);
  return [
    ...[...spaces].map((space) => {
      const links = others.filter((link) => link.space === space);
      const label = space ? say('space', { space: readable(links[0].title) }) : say('board');
      return { space, links, label, hasCode: Boolean(hasCode) && !space };
    }),
    ...forGuests.map((link) => {
      const channels = (link.guests?.channels ?? []).map((name) => admin.account.board.shown(`#${name}`)).join(', ');
      const label = say(channels ? 'guestsOf' : 'guests', { channels });
      return { space: '', links: [link], label, guests: link.guests };
    }),
  ];
}

/**
 * Returns a place's row. Its notes tell similar invitations apart.
 * @param {Place} place
 * @param {HTMLInputElement} box
 */
function placeRow({ label, links, guests, hasCode }, box) {
  const notes = [
    guests?.until && sayOfGuests('lastDayIs', { date: lastDay(guests.until) }),
    ...links.map(({ creator, expires }) => [
      sayOfAdmin('createdBy', { name: creator ? displayName(creator) : sayOfAdmin('operator') }),
      sayOfAdmin('validUntil', { time: time(expires) }),
    ].join(' · ')),
    hasCode && say('code'),
  ];
  return element('label', { className: 'tick' }, box,
    element('span', {}, element('bdi', {}, label),
      ...notes.filter(Boolean).map((note) => element('small', { className: 'muted' }, note))));
}

/**
 * Returns the `details` for the question before a removal or demotion, and the two steps that follow it.
 * @param {Admin} admin
 * @param {Invitations} preview
 */
export function invitationOffer(admin, preview) {
  const offers = placesOf(admin, preview).map((place) =>
    ({ place, box: element('input', { type: 'checkbox', checked: true }) }));
  const section = element('fieldset', { id: 'replaced-invitations', className: 'ticks' },
    element('legend', {}, say('offer')), ...offers.map(({ place, box }) => placeRow(place, box)));
  /** @type {Map<Place, Awaited<ReturnType<typeof replace>>>} A second attempt continues after a failure. */
  const created = new Map();

  const replaceTicked = async () => {
    for (const { place, box } of offers) {
      if (box.checked && !created.has(place)) created.set(place, await replace(admin, place));
    }
  };
  const showNew = async () => {
    if (!created.size) return;
    const boxes = [];
    for (const [{ label, space }, { url, guests }] of created) {
      const help = `${describeLink(admin.account.board, guests, Boolean(space))} ${say('help')}`;
      boxes.push(await shareBox({ user: admin.user }, url, label, help));
    }
    const heading = element('h3', { tabIndex: -1 }, say('title'));
    const done = element('button', { type: 'button', onclick: () => admin.open('people') }, say('proceed'));
    const content = element('div', { id: 'new-invitations' }, heading, ...boxes,
      element('div', { className: 'controls' }, done));
    section.closest('dialog')?.close();
    await admin.show({ content, load: async () => {} });
    heading.focus();
  };
  return { details: /** @type {HTMLElement[]} */ (offers.length ? [section] : []), replaceTicked, showNew };
}
