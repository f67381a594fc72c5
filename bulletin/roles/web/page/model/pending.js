// @ts-check
// Shows posts as they will be once the board has confirmed the user's changes in the outbox.

import { withReactions } from './reactions.js';
import { withVotes } from './votes.js';

/**
 * @typedef {object} PostChange An entry of the outbox that concerns an existing post.
 * @property {string} id
 * @property {'edit' | 'delete' | 'react' | 'vote' | 'follow' | 'resolve' | 'accept' | 'keep_waiting'
 *   | 'mark_thread_unread' | 'save' | 'remind' | 'close_poll'} operation
 * @property {Post['accepted_by']} [role] In which the user accepts an answer.
 * @property {number} [markedRoot] The thread that `mark_thread_unread` concerns.
 * @property {Target} target
 * @property {{message?: string, emoji?: string, remove?: boolean, options?: number[], seq?: number,
 *   reopen?: boolean, at?: number, language?: string}} fields
 *   The request's other fields. The target of `accept` is the question, and `seq` is the answer.
 */

/** @typedef {{channel?: string, dst?: string, seq: number}} Target How requests name a post. */
/** @typedef {Post & {pending?: PostChange}} ShownPost `pending` is its unconfirmed edit or deletion. */

/** @type {(post: Target) => Target} */
export const targetOf = ({ channel, dst, seq }) => ({ channel, dst, seq });

/** @type {(a: Target, b: Target) => boolean} */
export const isSamePost = (a, b) => a.seq === b.seq && a.channel === b.channel && a.dst === b.dst;

/** @param {PostChange} change Whether it sets a question's state. */
export const setsState = ({ operation }) => ['resolve', 'accept', 'keep_waiting'].includes(operation);

/** @param {PostChange} change */
export const reopens = (change) =>
  change.operation === 'keep_waiting' || (setsState(change) && Boolean(change.fields.remove));

/**
 * Whether a staff member's unsent replies and changes will take a question out of the queue.
 * @param {Post} question
 * @param {(PostChange | {to: string, chain?: number})[]} entries Those of the outbox, oldest first.
 */
export function leavesQueue(question, entries) {
  const last = entries.filter((entry) => ('to' in entry
    ? entry.to === `#${question.channel}` && entry.chain === question.seq
    : setsState(entry) && isSamePost(entry.target, question))).at(-1);
  return Boolean(last && ('to' in last || !reopens(last)));
}

/**
 * @param {ShownPost} post
 * @param {PostChange} change
 * @param {string} user
 * @returns {ShownPost}
 */
function withChange(post, change, user) {
  const { operation, target, fields: { message = '', emoji = '', options = [], remove } } = change;
  if (operation === 'edit') return { ...post, message, pending: change };
  if (operation === 'delete') return { ...post, pending: change };
  if (reopens(change)) return { ...post, resolved: false, accepted: 0, accepted_by: undefined };
  if (operation === 'resolve') return { ...post, resolved: true };
  if (operation === 'accept') {
    return { ...post, resolved: true, accepted: change.fields.seq, accepted_by: change.role };
  }
  if (operation === 'close_poll' && post.enquete) {
    return { ...post, enquete: { ...post.enquete, encerrada: !change.fields.reopen } };
  }
  if (operation === 'vote') return withVotes(post, { event: 'votes', channel: target.channel ?? '', seq: target.seq, votes: { [user]: options } });
  if (operation !== 'react') return post;
  const own = { [emoji]: [user] };
  return withReactions(post, { event: 'reactions', ...target, added: remove ? {} : own, removed: remove ? own : {} });
}

/**
 * Returns a post with the changes that concern it. Applying one twice is harmless: its event may arrive before its confirmation.
 * @param {ShownPost} post
 * @param {PostChange[]} changes Oldest first.
 * @param {string} user
 * @returns {ShownPost}
 */
export function withChanges(post, changes, user) {
  if (post.deleted) return post;
  return changes.filter(({ target }) => isSamePost(target, post)).reduce((result, change) => withChange(result, change, user), post);
}
