// @ts-check
// Home's rows. They show no thumbnails, since a post must cause no request.

import { address, postAddress } from '../../basics/address.js';
import { element } from '../../basics/dom.js';
import { ago } from '../../model/ago.js';
import { splitMention } from '../../model/formatting/mention.js';
import { excerpt } from '../../model/formatting/plain.js';
import { displayName } from '../../model/names/directory.js';
import { writtenAt } from '../../model/posts.js';
import { stateOf } from '../../model/questions.js';
import { keyOf } from '../../state/home/live-rows.js';
import { newCount, showCount } from '../../widgets/count.js';
import { avatar, botTag } from '../../widgets/people/avatar.js';
import { shieldOf } from '../../widgets/people/badge.js';
import { importedTag } from '../../widgets/posts/imported.js';
import { previewKey, renderedExcerpt } from '../../widgets/posts/preview.js';
import { withFormulas } from '../../widgets/posts/rendered.js';
import { REPORTS_ADDRESS, say as sayOfReports } from '../reports/notice.js';
import { say as sayOfSidebar } from '../sidebar/sentences.js';
import { stateTag, threadAddress, titleOf } from '../threads/card.js';
import { say } from './sentences.js';

const EXCERPT_LENGTH = 200;
const THREAD_NAME_LENGTH = 60;

/**
 * @typedef {import('../../state/store.js').Store} Store
 *
 * @typedef {object} Row
 * @property {string} key
 * @property {string} href
 * @property {string} version Changes whenever `draw` would return something else.
 * @property {() => (Node | string)[]} draw
 * @property {() => void} [toggleResolved]
 * @property {boolean} [isResolved]
 */

/** @type {(className: string, ...children: (Node | string)[]) => HTMLElement} */
const span = (className, ...children) => element('span', { className }, ...children);

/** @type {(content: Node | string, count: number, isForUser?: boolean) => HTMLElement[]} */
const headline = (content, count, isForUser = true) => {
  const badge = isForUser ? newCount('calls') : newCount();
  showCount(badge, count, 'unread');
  return [element('span', { className: 'excerpt', dir: 'auto' }, content), badge];
};

/** @type {(place: string, middle: (Node | string)[], time: string) => HTMLElement} */
const facts = (place, middle, time) =>
  span('facts', element('bdi', { className: 'place' }, place),
    span('origin', ...middle, element('time', {}, time)));

/** @param {Post} post Anybody can create a space and announce there, so the badge matters. */
const author = (post) =>
  [...shieldOf(post), element('bdi', {}, displayName(post.user)), ...botTag(post), ...importedTag(post)];

/** @type {(board: Store, post: Post) => string} */
const placeTitle = (board, { channel }) =>
  board.spaceTitle(board.spaceOf(`#${channel}`)) || board.title(`#${channel}`);

/**
 * An announcement, a mention or a reply.
 * @param {Store} board
 * @param {{post: Post, key?: string, root?: Post, count?: number, isCall?: boolean}} entry
 *   `isCall` is false for a reply that names neither the user nor everybody.
 * @returns {Row}
 */
export function postRow(board, { post, key = keyOf(post), root, count = 0, isCall = true }) {
  const isAnnouncement = board.announcements.has(post.channel ?? '');
  const place = isAnnouncement ? placeTitle(board, post) : board.shown(`#${post.channel}`);
  const time = ago(writtenAt(post));
  const standsOut = isCall || !board.foldsReplies(`#${post.channel}`);
  const message = post.responde ? splitMention(post.message, undefined, post)[1] : post.message;
  return {
    key,
    // The thread opens at its first unread reply, which may be older than the loaded ones.
    href: count && !standsOut && post.thread
      ? threadAddress(board, { channel: post.channel, seq: post.thread })
      : postAddress({ name: `#${post.channel}`, post: post.seq }, (name) => board.exists(name)),
    version: previewKey(post, message, place, time, root && previewKey(root), count, standsOut),
    draw: () => [
      root
        ? span('context', withFormulas(say('replyTo', { thread: excerpt(root, THREAD_NAME_LENGTH) })))
        : '',
      ...headline(renderedExcerpt({ ...post, message, responde: undefined }, EXCERPT_LENGTH), count,
        standsOut),
      facts(place, author(post), time),
    ],
  };
}

/**
 * A thread that has a draft.
 * @param {Store} board
 * @param {import('../../state/home/drafts.js').ThreadDrafts['threads'][0]} thread
 * @returns {Row}
 */
export function draftRow(board, { key, name, seq, post }) {
  const place = board.shown(name);
  const time = post ? ago(writtenAt(post)) : '';
  return {
    key,
    href: threadAddress(board, { channel: name.slice(1), seq }),
    version: post ? previewKey(post, place, time) : place,
    draw: () => [
      ...headline(post ? renderedExcerpt(post, EXCERPT_LENGTH) : say('thread'), 0),
      facts(place, post ? author(post) : [], time),
    ],
  };
}

/**
 * The user's own question shows its state, and anybody else's its asker.
 * @param {Store} board
 * @param {import('../../state/home/spaces.js').Row} thread
 * @returns {Row}
 */
export function questionRow(board, thread, count = 0) {
  const { post, since } = thread;
  // In the queue, a state would single out the anonymous question of somebody who has since joined the staff.
  const isOwn = board.isOwn(post) && !board.settings.fios_moderados?.includes(post.channel ?? '');
  const [place, time] = [placeTitle(board, post), ago(isOwn ? writtenAt(post) : since)];
  return {
    key: keyOf(post),
    href: threadAddress(board, post),
    version: previewKey(post, place, time, count, stateOf(thread), post.accepted_by),
    draw: () =>
      [...headline(titleOf(post), count), facts(place, isOwn ? [stateTag(thread)] : author(post), time)],
  };
}

/**
 * A conversation with the number of its unread posts, but without their text.
 * @type {(board: Store, name: string, count: number, isForUser?: boolean) => Row}
 */
export const conversationRow = (board, name, count, isForUser) => ({
  key: name,
  href: address(name),
  version: `${count} ${board.shown(name)}`,
  draw: () => {
    const title = name === `@${board.user}` ? sayOfSidebar('notes') : board.shown(name);
    return headline(name[0] === '@' ? span('name', avatar(name.slice(1)), title) : title, count, isForUser);
  },
});

/** @type {(count: number) => Row} Screens get projected, so it has only the number of the open reports. */
export const reportsRow = (count) => ({
  key: 'reports',
  href: REPORTS_ADDRESS,
  version: `${count}`,
  draw: () => headline(sayOfReports('waiting'), count),
});
