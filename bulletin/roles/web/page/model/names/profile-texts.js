// @ts-check
// Puts a person's absence and local time into words.

import { language, wanted } from '../../basics/locale.js';
import { sentenceTable } from '../../basics/sentence-table.js';
import { fold } from '../../basics/text.js';
import { timesCalled } from '../formatting/markup.js';
import { displayName, namesOf } from './directory.js';
import { isAway, shownProfile } from './profiles.js';

const HOUR_MS = 3_600_000;
const NAMED_ABSENCES_MAX = 3;

export const say = sentenceTable({
  about: 'a person|About',
  time_zone: 'Local time',
  away_until: 'Away',
  away_note: 'of an absence|Note',
  until: 'Until {day}',
  awayUntil: 'Away until {day}',
  localTime: '{time} local time',
  isAway: '{name} is away until {day}.',
  moreAway: ['{number} more person is away.', '{number} more people are away.'],
});

/**
 * Names the last day of an absence, which ends at the absent person's midnight. Their zone may be private.
 * But 11 hours earlier, UTC has their date in all zones from Hawaii to New Zealand.
 * @param {number} end In seconds since the epoch.
 */
export function lastDay(end, now = Date.now()) {
  const days = (end * 1000 - now) / (24 * HOUR_MS);
  return new Date(end * 1000 - 11 * HOUR_MS).toLocaleDateString(language, {
    timeZone: 'UTC',
    ...(days < 6 ? { weekday: 'long' } : { day: 'numeric', month: 'long', year: days > 300 ? 'numeric' : undefined }),
  });
}

/** @param {string} timeZone Returns nothing for a zone that is newer than this browser. */
export function localTime(timeZone, now = Date.now()) {
  try {
    return new Date(now).toLocaleTimeString(wanted, { timeZone, timeStyle: 'short' });
  } catch (error) {
    if (error instanceof RangeError) return '';
    throw error;
  }
}

/** @param {string} user Returns the text of each field that the person shows now, the most urgent first. */
export function profileTexts(user) {
  const { about = '', time_zone: zone, away_until: end = 0, away_note: note = '' } = shownProfile(user);
  return {
    away_until: isAway(user) ? lastDay(end) : '',
    away_note: isAway(user) ? note : '',
    time_zone: zone ? localTime(zone) : '',
    about,
  };
}

/**
 * Returns a sentence for each of the first absent people whom a text mentions, and one for the others.
 * @param {string} text
 * @param {string} writer
 * @param {Set<string>} people
 */
export function absencesIn(text, writer, people) {
  const folded = fold(text);
  // Parsing compiles all names, so a key press must not do it for everybody who is on holiday.
  const absent = [...people].filter((user) => user !== writer && isAway(user)
    && namesOf(user).some((name) => folded.includes(`@${fold(name).split(' ')[0]}`))
    && timesCalled(text, user, people));
  const number = absent.length - NAMED_ABSENCES_MAX;
  const named = absent.slice(0, NAMED_ABSENCES_MAX)
    .map((user) => say('isAway', { name: displayName(user), day: profileTexts(user).away_until }));
  return number > 0 ? [...named, say('moreAway', { number })] : named;
}
