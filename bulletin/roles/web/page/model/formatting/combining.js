// @ts-check
// Laying out or normalizing a letter takes time quadratic in the number of its combining marks.

/** No language needs more than 30 in a row. Invisible characters and skin tones don't end a run, nor do halfwidth voicing marks, which normalize to combining ones. */
const LONG_RUN = /([\p{M}\p{Cf}\p{EMod}\uff9e\uff9f]{30})[\p{M}\p{Cf}\p{EMod}\uff9e\uff9f]+/gu;

/**
 * Returns a text with at most 30 combining marks on each letter.
 * @param {string} text
 */
export const limitCombining = (text) => text.replace(LONG_RUN, '$1');
