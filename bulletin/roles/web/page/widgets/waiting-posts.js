// @ts-check
// The warning before a change after which the user's own scheduled posts can't be sent.

import { element } from '../basics/dom.js';
import { sentenceTable } from '../basics/sentence-table.js';

const say = sentenceTable({
  unsent: [
    'You have {number} scheduled post there, which will not be sent. Its text stays under Scheduled on Home.',
    'You have {number} scheduled posts there, which will not be sent. Their texts stay under Scheduled on Home.',
  ],
});

/** @typedef {import('../state/store.js').Store} Store */

/**
 * Returns the channel of each post that is due to be sent to one of these places.
 * @param {Store} board
 * @param {string[]} places Channels or spaces.
 */
const destinationsIn = (board, places) => board.scheduled.flatMap(({ channel, stopped }) =>
  (channel && !stopped && places.some((place) => [channel, board.spaces.get(channel)].includes(place))
    ? channel : []));

/** @param {string[]} destinations */
const warning = ({ length: number }) =>
  (number ? [element('p', { id: 'unsent-posts', className: 'caution' }, say('unsent', { number }))] : []);

/**
 * Returns the warning, if one is needed, before channels or spaces are archived or deleted.
 * @type {(board: Store, places: string[]) => HTMLElement[]}
 */
export const unsentAfterClosing = (board, places) => warning(destinationsIn(board, places));

/**
 * Returns the warning, if one is needed, before the user leaves a channel or a space. An ordinary public
 * channel needs none, because anybody but a guest can post there without a role.
 * @type {(board: Store, place: string) => HTMLElement[]}
 */
export const unsentAfterLeaving = (board, place) => warning(destinationsIn(board, [place]).filter((channel) =>
  board.settings.visitante || [board.secret, board.spaces, board.groups, board.announcements]
    .some((kind) => kind.has(channel))));
