// @ts-check
// The browser's language and the device's time zone, and the formatters that depend on them.

/**
 * Some browsers report the system's locale as it is, such as "en-US@posix", "pt_BR.UTF-8" or "C". `Intl`
 * throws for those. Returns the longest beginning of `reported` that is a valid language tag.
 * @param {string} reported
 * @returns {string}
 */
export function languageTag(reported) {
  const subtags = reported.split(/[@.]/)[0].split(/[-_]/);
  try {
    return Intl.getCanonicalLocales(subtags.join('-'))[0];
  } catch {
    return subtags.length > 1 ? languageTag(subtags.slice(0, -1).join('-')) : 'en';
  }
}

/** The user's language and region, for numbers, times and sorting. */
export const wanted = languageTag(navigator.language ?? '');

/**
 * Returns the user's own variant of a language, such as "es-MX" for "es", or else the language itself.
 * @param {string} spoken
 * @param {readonly string[]} preferences
 */
export const variantOf = (spoken, preferences) =>
  preferences.map(languageTag).find((tag) => tag.split('-')[0] === spoken.split('-')[0]) ?? spoken;

/** For dates in words: the language in which the web role has sent the page, with the user's region. */
export const language =
  variantOf(globalThis.document?.documentElement?.lang || 'en', navigator.languages ?? []);

/** Sorts names as the user's language does, with "7B" before "10A". */
export const collator = new Intl.Collator(wanted, { numeric: true });

/** The present name of the device's time zone, such as "America/Sao_Paulo". */
export const deviceZone = () => new Intl.DateTimeFormat().resolvedOptions().timeZone;

/**
 * Returns the browser's name for a time zone, or undefined if the zone is newer than the browser.
 * @param {string} timeZone
 */
export function knownZone(timeZone) {
  try {
    return new Intl.DateTimeFormat('en', { timeZone }).resolvedOptions().timeZone;
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

/**
 * Returns a formatter that follows the device's time zone. An `Intl.DateTimeFormat` keeps the zone in which
 * it was created, and is too slow to create for each post. `Date` follows the zone, so this shifts the time
 * by the offset of `Date`, and formats it as UTC.
 * @param {string} locale `wanted` or `language`.
 * @param {Omit<Intl.DateTimeFormatOptions, 'timeZone' | 'timeZoneName'>} options
 * @returns {{format: (time: Date | number) => string}}
 */
export function dateFormatter(locale, options) {
  const inUtc = new Intl.DateTimeFormat(locale, { ...options, timeZone: 'UTC' });
  return {
    // The page runs left to right, where an Arabic date's right-to-left marks turn 5/12/2026 into 52026/12/.
    format: (time) =>
      inUtc.format(Number(time) - 60_000 * new Date(time).getTimezoneOffset()).replaceAll('\u200f', ''),
  };
}
