// @ts-check
// The board's users, as administrators see them.

import { read } from '../../api/ask.js';
import { element } from '../../basics/dom.js';
import { isPermanent } from '../../model/mute-durations.js';
import { readable } from '../../model/names/readable.js';
import { say } from './sentences.js';
import { time } from './times.js';

/**
 * An item of the operation `people`.
 * @typedef {object} Person
 * @property {string} name
 * @property {string} display_name
 * @property {boolean} has_password
 * @property {boolean} administrator
 * @property {boolean} removed
 * @property {string} [owner] Only a bot has one.
 * @property {number} muted_until In seconds since the epoch, or 0.
 */

/** @returns {Promise<Person[]>} */
export async function fetchPeople() {
  const people = [];
  for (let more = true; more; ) {
    /** @type {{people: Person[], more: boolean}} */
    const page = await read('people', people.length ? { since: people[people.length - 1].name } : {});
    people.push(...page.people);
    more = page.more;
  }
  return people;
}

/** @param {Person} person */
export const shownName = (person) => readable(person.display_name || person.name);

/** @param {Person} person */
export const isMuted = (person) => person.muted_until > Date.now() / 1000;

/** @param {Person} person */
export const muteLabel = ({ muted_until: until }) => (isPermanent(until) ? say('muted') : say('mutedUntil', { time: time(until) }));

/**
 * Returns the labels that say what is special about a person.
 * @param {Person} person
 */
export function badges(person) {
  const badge = (/** @type {string} */ text, tone = '') => element('span', { className: `badge ${tone}` }, text);
  if (person.removed) return [badge(say('removed'), 'danger')];
  return [
    person.administrator && badge(say('administrator'), 'accent'),
    person.owner && badge(say('botOf', { name: readable(person.owner) })),
    isMuted(person) && badge(say('muted'), 'warning'),
    !person.has_password && badge(say('noPassword')),
  ].filter(Boolean);
}
