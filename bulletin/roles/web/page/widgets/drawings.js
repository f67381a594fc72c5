// @ts-check
// The SVG paths for `icon` that several features show.

export const CHECK = 'M4.5 10.5l3.7 3.7 7.3-8';
export const CHECKS = 'm2 10.5 3.5 3.5L13 6M9.5 13.5l.5.5 8-8';
export const THREADS_SIGN = 'M2.5 3.5h11v7.5H8l-3 2.5V11H2.5zM16 7.5h1.5V15H15v2.5L12 15H9v-1.2';

const FORWARD = 'M11 3.5 17.5 9 11 14.5v-3.3C7 11 4.5 12.5 2.5 16c0-5.5 3-9 8.5-9.2z';
const BOOKMARK = 'M5.5 3h9v14L10 13.5 5.5 17z';
const PIN = 'M7 3h6M8 3v5l-2.5 3.5h9L12 8V3M10 11.5V17';

/** By the name of an action on a post. */
export const DRAWINGS = {
  react: 'M10 17.2a7.2 7.2 0 1 1 0-14.4 7.2 7.2 0 0 1 0 14.4ZM7 11.8c1.5 2 4.5 2 6 0M7.6 7.8v.4M12.4 7.8v.4',
  reply: 'M8 4.5 3.5 9 8 13.5M3.5 9H12a4.5 4.5 0 0 1 4.5 4.5V15.5',
  showChain: 'M3.5 4h13v9h-7L6 16v-3H3.5zM7 7.2h6M7 9.8h3.5',
  copyLink: 'M8.5 11.5a3.2 3.2 0 0 0 4.6 0l2.7-2.7a3.25 3.25 0 0 0-4.6-4.6l-.9.9'
    + 'M11.5 8.5a3.2 3.2 0 0 0-4.6 0l-2.7 2.7a3.25 3.25 0 0 0 4.6 4.6l.9-.9',
  copyText: 'M7.5 7.5h9v9h-9zM12.5 4.5v-1h-9v9h1',
  markUnread: 'M11 5H3v10.5h14V10M3 5.5l7 5.5 2.6-2M16 3.2a2 2 0 1 0 0 4 2 2 0 0 0 0-4z',
  savePost: BOOKMARK,
  unsave: `${BOOKMARK}M8 8h4`,
  remind: 'M10 17.2a7.2 7.2 0 1 1 0-14.4 7.2 7.2 0 0 1 0 14.4ZM10 6v4.3l2.8 1.7',
  seenBy: 'M2.5 10q7.5-10 15 0-7.5 10-15 0ZM10 8a2 2 0 1 0 0 4 2 2 0 0 0 0-4z',
  toClasses: FORWARD,
  toSpaces: FORWARD,
  report: 'M5 17.5V3.5h10.5L13 7.2l2.5 3.8H5',
  accept: CHECK,
  confirmAnswer: CHECK,
  unaccept: `${CHECK}M5 4l11 12`,
  reveal: 'M10 9.5a3 3 0 1 0 0-6 3 3 0 0 0 0 6zM4 16.5c1-5.5 11-5.5 12 0',
  pin: PIN,
  unpin: `${PIN}M3.5 3.5l13 13`,
  moreActions: 'M4.5 9.5v1M10 9.5v1M15.5 9.5v1',
  edit: 'M4 16l.8-3.5L13.5 3.8l2.7 2.7L7.5 15.2 4 16Z',
  delete: 'M4 5.5h12M8 5.5V3.5h4v2M5.5 5.5l.7 11h7.6l.7-11M8.5 8.5v5M11.5 8.5v5',
};
