// @ts-check
// Says what the accounts that a link creates will be able to read.

import { read } from '../../api/ask.js';
import { admitsGuests } from '../../model/names/guests.js';
import { readable } from '../../model/names/readable.js';
import { isTeam } from '../../model/names/teachers.js';
import { lastDay } from './dates.js';
import { say } from './sentences.js';

/** @typedef {import('../../state/store.js').Store} Store */

/** @type {(...sentences: unknown[]) => string} */
const paragraph = (...sentences) => sentences.filter(Boolean).join(' ');

/** @param {Replies.GuestTerms} terms */
const endOf = ({ until }) => until && say('lastDayIs', { date: lastDay(until) });

/**
 * For whoever passes the link on.
 * @param {Store} board
 * @param {Replies.GuestTerms | undefined} terms Without them, the link creates members.
 * @param {boolean} isOfSpace
 */
export function describeLink(board, terms, isOfSpace = false) {
  if (!terms) return say('createsMembers');
  const channels = terms.channels.map((channel) => board.shown(`#${channel}`)).join(', ');
  const sentence = isOfSpace ? 'createsGuestsOfSpace' : channels ? 'createsGuests' : 'createsIdleGuests';
  return paragraph(say(sentence, { channels }), endOf(terms), terms.sso_members && say('ssoMembers'));
}

/**
 * Returns the terms that a space's next link will have.
 * @param {Store} board
 * @returns {Promise<Replies.GuestTerms | undefined>}
 */
export async function spaceLinkTerms(board) {
  if (!admitsGuests(board) || !isTeam()) return undefined;
  return { channels: [], sso_members: (await read('sso')).join_as === 'members' };
}

/**
 * Returns the labels of an invitation's channels, for a page that isn't logged in.
 * @param {Replies.GuestTerms} terms
 */
export const channelLabels = ({ channels, titles = channels }) => titles.map((title) => `#${readable(title)}`);

/** @param {Replies.GuestTerms} terms Returns the login's greetings for whoever opens a guest's invitation. */
export function greetGuest(terms) {
  const channels = channelLabels(terms).join(', ');
  const greeting = paragraph(say(channels ? 'invited' : 'createsIdleGuests', { channels }), endOf(terms));
  return { greeting, ssoGreeting: greeting };
}
