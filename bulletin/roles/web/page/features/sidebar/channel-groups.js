// @ts-check
// Sorts the user's channels into the sidebar's sections.

import { choose, fold } from '../../basics/text.js';

/**
 * @typedef {import('../../state/store.js').Store} Store
 * @typedef {{key: string, channels: string[]}} SpaceGroup
 */

/** A space with more channels lists them below its row, since their tabs would not fit a laptop's screen. */
export const TABS_MAX = 6;

/**
 * Returns a space's channels in the order announcements, threads, discussions, and then by title.
 * @param {Store} board
 * @param {string[]} channels
 * @returns {string[]}
 */
export function inSpaceOrder(board, channels) {
  /** @type {(channel: string) => number} */
  const rank = (channel) => (board.announcements.has(channel) ? 0 : board.threaded.has(channel) ? 1 : 2);
  const sortKey = (/** @type {string} */ channel) => `${rank(channel)} ${board.title(`#${channel}`)}`;
  return choose(channels, '', Boolean, Infinity, sortKey).names;
}

/**
 * Returns the space whose row stands for a channel, or ''. A channel that was archived alone has its own row.
 * @param {Store} board
 * @param {string} channel
 */
function rowOf(board, channel) {
  const space = board.spaces.get(channel) ?? '';
  return board.archived.has(channel) && !board.archived.has(space) ? '' : space;
}

/**
 * Returns the channels that are a space's tabs, in their order.
 * @param {Store} board
 * @param {string} space
 * @param {string} [current] A conversation of this space, which has a tab even if it was archived alone.
 */
export const tabsOf = (board, space, current) => inSpaceOrder(
  board, board.namedChannels().filter((each) => rowOf(board, each) === space || `#${each}` === current));

/**
 * Whether the user was added to a channel, has joined it, or has chosen its notification level, even Muted.
 * @type {(board: Store, channel: string) => boolean}
 */
const isOwn = (board, channel) =>
  [board.secret, board.joined, board.forEverybody, board.levels].some((channels) => channels.has(channel));

/**
 * Groups channels by space. With a filter, every matching channel is listed on its own.
 * Without one, a channel that the user is not in is listed only while it is open or has something for them.
 * @param {Store} board
 * @param {string | null} filter Its words may come in any order, as in "7b chat". Null matches nothing.
 * @param {string | undefined} current The open conversation.
 * @param {number} limit For each list, so that archived channels never displace active ones. Unless there is a
 *   filter, it doesn't apply to the active channels that are the user's own.
 * @param {string[]} starred These are listed elsewhere, though a space keeps all its channels.
 */
export function groupChannels(board, filter, current, limit, starred = []) {
  const words = fold(filter ?? '').split(/\s+/);
  const title = (/** @type {string} */ channel) => board.shown(`#${channel}`);
  const matches = (/** @type {string} */ channel) =>
    words.every((/** @type {string} */ word) => fold(`${channel} ${title(channel)}`).includes(word));
  const isImportant = (/** @type {string} */ channel) =>
    current === `#${channel}` || board.unread.count(`#${channel}`) > 0;
  const isListed = (/** @type {string} */ channel) => !board.isOutside(channel) || isImportant(channel);
  const found = filter === null ? [] : board.namedChannels().filter(filter ? matches : isListed);

  /** @type {Map<string, string[]>} The key '' has the channels that are listed outside any space. */
  const bySpace = new Map([['', []]]);
  for (const channel of found) {
    const key = filter ? '' : rowOf(board, channel);
    if (!key && starred.includes(`#${channel}`)) continue;
    if (!bySpace.has(key)) bySpace.set(key, []);
    bySpace.get(key)?.push(channel);
  }
  const channelsIn = (/** @type {string} */ space) => bySpace.get(space) ?? [];

  /** @type {(isArchived: boolean) => {channels: string[], spaces: SpaceGroup[], left: number}} */
  const part = (isArchived) => {
    const belongs = (/** @type {string} */ name) => name && board.archived.has(name) === isArchived;
    const hasImportant = (/** @type {string} */ space) => channelsIn(space).some(isImportant);
    const all = channelsIn('').filter(belongs);
    const own = new Set(filter || isArchived ? [] : all.filter((channel) => isOwn(board, channel)));
    const others = choose(all.filter((channel) => !own.has(channel)), '', isImportant, limit, title);
    const channels = choose([...own, ...others.names], '', Boolean, Infinity, title).names;
    const spaces = choose([...bySpace.keys()].filter(belongs), '', hasImportant, limit, board.spaceTitle);
    const group = (/** @type {string} */ key) => ({ key, channels: inSpaceOrder(board, channelsIn(key)) });
    return { channels, spaces: spaces.names.map(group), left: others.left + spaces.left };
  };
  const [active, archived] = [part(false), part(true)];
  return { active, archived, count: found.length, left: active.left + archived.left };
}
