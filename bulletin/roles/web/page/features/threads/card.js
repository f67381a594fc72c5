// @ts-check
// A thread in the list: its first post in short, and what has happened since.

import { element, icon } from '../../basics/dom.js';
import { say as sayOfPage } from '../../basics/sentences.js';
import { displayName } from '../../model/names/directory.js';
import { newCount, showCount } from '../../widgets/count.js';
import { avatar } from '../../widgets/people/avatar.js';
import { SHIELD } from '../../widgets/people/badge.js';
import { preview, previewKey } from '../../widgets/posts/preview.js';
import { waitingLabel } from '../../widgets/posts/waiting.js';
import { say as sayOfPolls } from '../polls/sentences.js';
import { say } from './sentences.js';

export const CHECK = 'M4.5 10.5l3.7 3.7 7.3-8';
const CHART = 'M5 16v-5M10 16V4M15 16V8';
const CIRCLE = 'M10 15.5a5.5 5.5 0 1 1 0-11 5.5 5.5 0 0 1 0 11Z';

/**
 * @typedef {object} Card
 * @property {string} key
 * @property {import('../../state/thread-list.js').Thread} thread
 * @property {string} [href] Missing while the first post is in the outbox.
 * @property {() => void} [cancel] Takes that post out of the outbox.
 * @property {'' | 'newThread' | 'newReplies'} news
 * @property {number} calls How many of its unread posts are for the user.
 */

/** @type {(name: string, ...children: (Node | string)[]) => HTMLElement} */
const tag = (name, ...children) => element('span', { className: `tag ${name}` }, ...children);

/** @param {Card} card */
function facts({ thread: { post, replies, participants, answered }, href, news, calls, cancel }) {
  if (!href) return [element('span', { className: 'muted' }, ...waitingLabel(cancel))];
  const names = say('participants', { names: participants.map(displayName).join(', ') });
  const badge = newCount('calls');
  showCount(badge, calls, 'unreadForYou');
  return [
    ...(post.resolved ? [tag('resolved', icon(CHECK), say('resolved'))] : post.deleted ? [] : [tag('unresolved', icon(CIRCLE), say('open'))]),
    ...(post.enquete ? [tag('has-poll', icon(CHART), sayOfPolls('poll'))] : []),
    element('span', { className: 'tally' },
      ...(replies ? [element('span', { className: 'faces', role: 'img', 'aria-label': names, title: names }, ...participants.map(avatar))] : []),
      replies ? sayOfPage(replies === 1 ? 'oneReply' : 'replies', { count: replies }) : say('noReplies')),
    ...(answered ? [element('span', { className: 'answered', title: say('answeredHelp') }, icon(SHIELD), say('answered'))] : []),
    ...(news ? [tag('news', say(news))] : []),
    ...(calls ? [badge] : []),
  ];
}

/** @param {Card} card */
export const newCard = ({ href }) => element('li', {}, href ? element('a', { className: 'preview', href }) : element('div', { className: 'preview waiting' }));

/**
 * @param {HTMLElement} item Its link stays, and keeps the focus.
 * @param {Card} card
 * @param {string} me
 */
export function updateCard(item, card, me) {
  const { post, replies, participants, answered } = card.thread;
  const version = previewKey(post, post.deleted, post.resolved, replies, participants.map(displayName), answered, card.news, card.calls);
  if (item.dataset.version === version) return;
  item.dataset.version = version;
  const shown = { ...post, message: post.deleted ? sayOfPage('deleted') : (post.enquete?.pergunta ?? post.message) };
  item.classList.toggle('deleted', Boolean(post.deleted));
  item.firstElementChild?.replaceChildren(...preview(shown, { me, open() {} }).childNodes, element('span', { className: 'facts' }, ...facts(card)));
}
