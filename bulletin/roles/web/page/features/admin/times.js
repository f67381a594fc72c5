// @ts-check
// The format of dates in the administrators' dialog.

import { language } from '../../basics/sentences.js';

const format = new Intl.DateTimeFormat(language, { dateStyle: 'medium', timeStyle: 'short' });

/** @param {number} seconds Since the epoch. */
export const time = (seconds) => format.format(seconds * 1000);
