// @ts-check
// Converts between times and the values of a `datetime-local` field, in the device's time zone.

/** @param {Date} time */
export const toField = (time) =>
  new Date(Number(time) - 60_000 * time.getTimezoneOffset()).toISOString().slice(0, 16);

/**
 * Returns the time that a field's value names, or why it names none. Of a repeated hour, the first counts.
 * @param {string} value
 * @returns {Date | 'noTime' | 'skippedTime' | 'pastTime'}
 */
export function fromField(value, now = new Date()) {
  const time = new Date(value);
  if (Number.isNaN(Number(time))) return 'noTime';
  if (time <= now) return 'pastTime';
  return toField(time) === value.slice(0, 16) ? time : 'skippedTime'; // `Date` moves it past the gap
}

/** @param {Date} time Returns it, or if it is past, the next time with its weekday and wall time. */
export function nextWeekly(time, now = new Date()) {
  let next = time;
  for (let days = 7; next <= now; days += 7) next = new Date(new Date(time).setDate(time.getDate() + days));
  return next;
}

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
