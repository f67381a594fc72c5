// @ts-check
// A channel's notification level.

export const EVERYTHING = 'tudo';
export const MENTIONS = 'mencoes';
export const MUTED = 'nada';
/** Mentions and new threads: the default of a threaded channel's moderators. It is never stored. */
export const NEW_THREADS = 'fios';

/** @typedef {typeof EVERYTHING | typeof NEW_THREADS | typeof MENTIONS | typeof MUTED} Level */

const BELL = 'M4 14.5h12L14.6 12V8.3a4.6 4.6 0 0 0-9.2 0V12zM8.4 17h3.2';

/** Drawings for `icon`. */
export const LEVEL_ICONS = {
  [EVERYTHING]: `${BELL}M2.3 7.3a7.6 7.6 0 0 1 2.2-4.2M17.7 7.3a7.6 7.6 0 0 0-2.2-4.2`,
  [NEW_THREADS]: `${BELL}M10 7.5v4M8 9.5h4`,
  [MENTIONS]: BELL,
  [MUTED]: 'M11.5 14.5H4L5.4 12V8.3M8 4.2a4.6 4.6 0 0 1 6.6 4.1v2.2M8.4 17h3.2M3 3l14 14',
};
