// @ts-check
// Which private and group conversations the sidebar lists.

import { choose, fold } from '../../basics/text.js';
import { displayName } from '../../model/names/directory.js';
import { PeopleFinder } from '../../model/names/finder.js';
import { isEndedGuest } from '../../model/names/guests.js';
import { parsePlace } from '../../model/places.js';
import { placesWithDrafts } from '../../state/writing/draft-storage.js';
import { say } from './sentences.js';

const RECENT = 20; // conversations that are listed although they have nothing unread

/** @typedef {import('../../state/store.js').Store} Store */

/** @param {Store} board */
export const withDrafts = ({ user }) => placesWithDrafts(user).map((place) => parsePlace(place).name);

/** @type {(board: Store) => string[]} A group appears with its first post or draft. */
const groupsOf = (board) => [...board.groups.keys()].filter((channel) => board.channels.get(channel) || withDrafts(board).includes(`#${channel}`)).map((channel) => `#${channel}`);

/** @type {(board: Store) => string[]} While the user is alone, the list has the hint to invite people. */
export const notesOf = (board) => [`@${board.user}`].filter((name) => !board.isAlone || board.unread.count(name));

/**
 * Returns the latest conversations, those with unread posts or a draft, and the open one. The latest comes first.
 * @param {Store} board
 * @param {string} [current]
 */
export function recentConversations(board, current = '') {
  const { latest, unread } = board;
  const drafted = withDrafts(board);
  const partners = [
    ...[...unread.posts.keys()].filter(unread.count),
    ...unread.positions.all.keys(),
    ...latest.keys(),
    ...drafted,
  ].filter((name) => name[0] === '@' && !board.isWithBlocked(name));
  const open = current[0] === '@' || board.isGroup(current) ? [current] : [];
  return [...new Set([...partners, ...groupsOf(board), ...open])]
    .filter((name) => board.mayExist(name) && name !== `@${board.user}`)
    .sort((a, b) => (latest.get(b)?.clock ?? 0) - (latest.get(a)?.clock ?? 0))
    .filter(
      (name, index) => index < RECENT || name === current || unread.count(name) || drafted.includes(name),
    );
}

/**
 * Returns the people, and then the groups, whose name, title or members' names contain a text; and how many more there are.
 * @param {Store} board
 * @param {string} text
 * @param {number} most
 * @param {string[]} [reachable] The matches that the contact rule allows. Old conversations are found too.
 */
export function findConversations(board, text, most, reachable) {
  const hasHistory = (/** @type {string} */ user) =>
    board.unread.posts.has(`@${user}`) || board.latest.has(`@${user}`);
  const mayWriteTo = (/** @type {string} */ user) =>
    !isEndedGuest(user) && (reachable?.includes(user) ?? !board.removed.has(user));
  const others = [...board.people]
    .filter((user) => user !== board.user && (mayWriteTo(user) || hasHistory(user)));
  const fits = (/** @type {string} */ user) => user !== board.user && fold(`${user} ${displayName(user)}`).includes(fold(text));
  const byWords = new Set(new PeopleFinder([...board.profiles.values()]).complete(text)); // as the servers do
  const found = others.filter((user) => byWords.has(user) || fits(user));
  const { names, left } = choose(found, '', hasHistory, most, displayName);
  const groups = groupsOf(board).filter((name) => board.groups.get(name.slice(1))?.some(fits) || fold(board.shown(name)).includes(fold(text)));
  const notes = notesOf(board)
    .filter(() => fold(`${board.user} ${displayName(board.user)} ${say('notes')}`).includes(fold(text)));
  return { names: [...names.map((/** @type {string} */ user) => `@${user}`), ...groups, ...notes], left };
}
