// @ts-check
// Converts between times and the values of a `datetime-local` field, which are on a time zone's wall clock.

import { deviceZone } from '../basics/locale.js';

const DAY_MS = 86_400_000;

/**
 * When a post repeats.
 * @typedef {object} Series
 * @property {number[]} weekdays The days in its zone, from 1 for Monday to 7 for Sunday.
 * @property {string} zone
 */

/** @type {(time: number, timeZone: string) => number} Returns by how many ms the zone is ahead of UTC. */
function offsetAt(time, timeZone) {
  // The device's zone may have no name that `toLocaleString` accepts.
  if (timeZone === deviceZone()) return -60_000 * new Date(time).getTimezoneOffset();
  const text = new Date(time).toLocaleString('en', { timeZone, timeZoneName: 'longOffset' });
  const [, sign, hours = 0, minutes = 0] = /GMT(\D)(\d+):(\d+)/.exec(text) ?? []; // UTC may be only "GMT"
  return (sign === '+' ? 60_000 : -60_000) * (60 * Number(hours) + Number(minutes));
}

// Arithmetic on a wall clock's time treats it as UTC, where all days are equally long.
const parseWall = (/** @type {string} */ value) => Date.parse(`${value}Z`);
const formatWall = (/** @type {number} */ wall) => new Date(wall).toISOString().slice(0, 16);

/** @type {(time: Date, zone?: string) => string} */
export const toField = (time, zone = deviceZone()) => formatWall(Number(time) + offsetAt(Number(time), zone));

/**
 * Returns the time at which the zone's clocks show a value. As on the board, the first of a repeated hour counts,
 * and a skipped time comes an hour later.
 * @type {(value: string, zone: string) => Date}
 */
export function timeOf(value, zone) {
  const wall = parseWall(value);
  const times = [wall - DAY_MS, wall + DAY_MS].map((near) => new Date(wall - offsetAt(near, zone)));
  return times.find((time) => toField(time, zone) === formatWall(wall)) ?? times[0];
}

/**
 * Returns the time that a field's value names, or why it names none.
 * @param {string} value
 * @returns {Date | 'noTime' | 'skippedTime' | 'pastTime'}
 */
export function fromField(value, zone = deviceZone(), now = new Date()) {
  if (Number.isNaN(parseWall(value))) return 'noTime';
  const time = timeOf(value, zone);
  if (time <= now) return 'pastTime';
  return toField(time, zone) === value.slice(0, 16) ? time : 'skippedTime';
}

/**
 * Returns the day of the week of a field's value, from 1 for Monday to 7 for Sunday, or NaN.
 * @param {string} value
 */
export const weekdayOf = (value) => ((new Date(parseWall(value)).getUTCDay() + 6) % 7) + 1;

/**
 * Returns a series' next time, as a field's value. That is `value` itself if it is in the future and on one
 * of the series' days. Otherwise it is the same time of day on the next such day.
 * @param {string} value
 * @param {Series} series It must have at least one weekday, or the search never ends.
 */
export function nextWeekly(value, { weekdays, zone }, now = new Date()) {
  const today = toField(now, zone).slice(0, 10) + value.slice(10);
  for (let wall = Math.max(parseWall(value), parseWall(today)); ; wall += DAY_MS) {
    const next = formatWall(wall);
    if (weekdays.includes(weekdayOf(next)) && timeOf(next, zone) > now) return next;
  }
}

/** @type {(value: string, series: Series, now?: Date) => string} Like `nextWeekly`, but ignores the date. */
export const soonestWeekly = (value, series, now) => nextWeekly(`1970-01-01${value.slice(10)}`, series, now);

/** Returns the times that one press chooses. The morning is at eight. */
export function usualTimes(now = new Date()) {
  const morning = (/** @type {number} */ days) =>
    new Date(now.getFullYear(), now.getMonth(), now.getDate() + days, 8);
  return {
    inAnHour: new Date(Number(now) + 3_600_000),
    tomorrow: morning(1),
    monday: morning(7 - ((now.getDay() + 6) % 7)),
  };
}
