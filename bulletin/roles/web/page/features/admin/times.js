// @ts-check
// The format of dates in the administrators' dialog.

import { dateFormatter, language } from '../../basics/locale.js';

const format = dateFormatter(language, { dateStyle: 'medium', timeStyle: 'short' });

/** @param {number} seconds Since the epoch. */
export const time = (seconds) => format.format(seconds * 1000);
