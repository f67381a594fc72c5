// @ts-check
// Puts a person's absence and local time into words.

import { knownZone, language, wanted } from '../../basics/locale.js';
import { sentenceTable } from '../../basics/sentence-table.js';
import { toField } from '../local-time.js';
import { isAway, shownProfile } from './profiles.js';

const HOUR_MS = 3_600_000;

export const say = sentenceTable({
  about: 'a person|About',
  time_zone: 'Local time',
  away_until: 'Away',
  away_note: 'of an absence|Note',
  until: 'Until {day}',
  awayUntil: 'Away until {day}',
  localTime: '{time} local time',
});

/**
 * Returns the last day of an absence as YYYY-MM-DD, or '' if that day is over on this device.
 * An absence ends at the absent person's midnight, but their time zone may be private. The date can be found
 * without it: 11 hours before that midnight, the date in UTC is their last day, in all zones from Hawaii to
 * New Zealand.
 * @param {number} end In seconds since the epoch.
 */
export function lastDate(end, now = Date.now()) {
  const date = new Date(end * 1000 - 11 * HOUR_MS).toISOString().slice(0, 10);
  return date < toField(new Date(now)).slice(0, 10) ? '' : date;
}

/**
 * Names the last day of an absence. If that day is already over on this device, its name would be taken for a
 * day of next week. In that case, this names the day and time at which the absence ends on this device's
 * clock.
 * @param {number} end In seconds since the epoch.
 */
export function lastDay(end, now = Date.now()) {
  const date = lastDate(end, now);
  if (!date) return new Date(end * 1000).toLocaleString(language, { weekday: 'long', hour: 'numeric', minute: '2-digit' });
  const days = (end * 1000 - now) / (24 * HOUR_MS);
  return new Date(date).toLocaleDateString(language, {
    timeZone: 'UTC',
    ...(days < 6 ? { weekday: 'long' } : { day: 'numeric', month: 'long', year: days > 300 ? 'numeric' : undefined }),
  });
}

/**
 * Returns the time of day in a zone, or '' if the zone is newer than this browser.
 * @param {string} timeZone
 */
export const localTime = (timeZone, now = Date.now()) =>
  (knownZone(timeZone) ? new Date(now).toLocaleTimeString(wanted, { timeZone, timeStyle: 'short' }) : '');

/**
 * Returns the text of each field that a person's profile shows now, the most urgent first.
 * @param {string} user
 */
export function profileTexts(user) {
  const { about = '', time_zone: zone, away_until: end = 0, away_note: note = '' } = shownProfile(user);
  return {
    away_until: isAway(user) ? lastDay(end) : '',
    away_note: isAway(user) ? note : '',
    time_zone: zone ? localTime(zone) : '',
    about,
  };
}
