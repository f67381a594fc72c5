// @ts-check

import { language } from '../sentences.js';

/** The longest mute that the board accepts, in seconds. It counts as permanent. */
export const PERMANENT = 1e10;

const format = new Intl.DateTimeFormat(language, { dateStyle: 'medium', timeStyle: 'short' });

/** @param {number} seconds Since the epoch. */
export const time = (seconds) => format.format(seconds * 1000);

/** @param {number} until When a mute ends, in seconds since the epoch. */
export const isPermanent = (until) => until > Date.now() / 1000 + PERMANENT / 2;
