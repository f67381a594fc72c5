// @ts-check
// The board's users, as administrators see them.

import { element } from '../../basics/dom.js';
import { isPermanent } from '../../model/mute-durations.js';
import { endsSoon, hasEnded } from '../../model/names/guests.js';
import { readable } from '../../model/names/readable.js';
import { say as sayOfNames } from '../../model/names/sentences.js';
import { isTeacher } from '../../model/names/teachers.js';
import { fullProfile } from '../../state/directory.js';
import { findPeople } from '../../state/people-requests.js';
import { lastDay } from '../../widgets/guests/dates.js';
import { say as sayOfGuests } from '../../widgets/guests/sentences.js';
import { say } from './sentences.js';
import { time } from './times.js';

/**
 * Returns the people who match a text, administrators first, and the board's counts.
 * @param {import('../../state/store.js').Store} board
 * @param {string} matching
 * @param {number} limit
 */
export async function fetchPeople(board, matching, limit) {
  const reply = await findPeople(board, { matching, limit, manage: true });
  return { total: 0, without_password: 0, ...reply, people: reply.people.map(fullProfile) };
}

/** @param {Replies.Profile} person */
export const shownName = (person) => readable(person.display_name || person.name);

/** @param {Replies.Profile} person */
export const isMuted = ({ muted_until: until = 0 }) => until > Date.now() / 1000;

/** @param {Replies.Profile} person */
export const muteLabel = ({ muted_until: until = 0 }) =>
  (isPermanent(until) ? say('muted') : say('mutedUntil', { time: time(until) }));

/**
 * Returns the labels that say what is special about a person.
 * @param {Replies.Profile} person
 */
export function badges(person) {
  const badge = (/** @type {string} */ text, tone = '') => element('span', { className: `badge ${tone}` }, text);
  if (person.removed) return [badge(say('removed'), 'danger')];
  const until = person.guest_until ?? 0;
  const guest = until ? sayOfGuests('badgeUntil', { date: lastDay(until) }) : sayOfNames('guest');
  return [
    endsSoon(until) && badge(sayOfGuests('badgeEndsSoon'), 'warning'),
    hasEnded(until) ? badge(sayOfNames('accessEnded'), 'danger') : person.guest && badge(guest),
    person.administrator && badge(say('administrator'), 'accent'),
    !person.administrator && isTeacher(person) && badge(say('teacher'), 'warning'),
    person.owner && badge(say('botOf', { name: readable(person.owner) })),
    isMuted(person) && badge(say('muted'), 'warning'),
    !person.has_password && badge(say('noPassword')),
  ].filter(Boolean);
}
