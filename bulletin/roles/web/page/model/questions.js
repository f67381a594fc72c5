// @ts-check
// The title of a question, its state, and how replies change that.

import { formulaAround } from './formatting/formulas.js';
import { blocks } from './formatting/markup.js';
import { isAmongColleagues } from './names/teachers.js';

/**
 * @typedef {Pick<Replies.ThreadSummary, 'replies' | 'last' | 'answered'> & Partial<Replies.ThreadSummary>}
 *   Summary
 * @typedef {Summary & {post: Post}} Thread
 */

export const TITLE_LENGTH_MAX = 150;

/**
 * Splits a question into its title and the rest. The title is the first line. It is empty if that line is
 * long, or begins code, a table or a formula of several lines.
 * @param {string} text
 * @returns {[title: string, rest: string]}
 */
export function splitTitle(text) {
  const [line] = text.split('\n', 1);
  // Before an empty line, a title stands alone even if a pasted program follows.
  const [first] = blocks(text.startsWith('\n\n', line.length) ? line : text);
  const isTitle = line.length <= TITLE_LENGTH_MAX && ['text', 'heading', 'item'].includes(first?.kind)
    && !line.includes('```') && formulaAround(text, line.length)[1] <= line.length;
  return isTitle ? [line, text.slice(line.length + 1).replace(/^\n+/, '')] : ['', text];
}

/**
 * Returns the blocks of a question, whose title is a heading.
 * @param {string} text
 */
export function questionBlocks(text) {
  const [title, rest] = splitTitle(text);
  if (!title) return blocks(text);
  return [{ kind: 'heading', text: title.replace(/^#+ /, '') }, ...(rest ? blocks(rest) : [])];
}

/**
 * @param {{post: Post, answered: boolean, waiting_since?: number}} thread
 * @returns {'resolved' | 'unanswered' | 'answered' | 'open'} A thread that the staff began is merely open.
 */
export function stateOf({ post, answered, waiting_since: waitingSince }) {
  if (post.resolved) return 'resolved';
  if (isAmongColleagues(post.channel)) return 'open';
  if (waitingSince) return 'unanswered';
  return answered ? 'answered' : 'open';
}

/**
 * Returns the key of the label for a question's accepted answer. Old acceptances have no role.
 * @param {Post} question
 */
export const acceptanceOf = ({ accepted_by: role, channel }) =>
  (!role || isAmongColleagues(channel) ? 'acceptedAnswer' : role === 'staff' ? 'confirmedByStaff' : 'acceptedByAsker');

const wroteAsStaff = (/** @type {Post} */ post) => Boolean(post.staff || post.administrator);

/** @type {(post: Post) => boolean} Only a member's question can wait. */
export const isByMember = (post) => !(post.bot || post.imported || wroteAsStaff(post));

/** @type {(post: Post) => Summary} Returns the summary of a new thread. */
export const firstSummary = (post) =>
  ({ replies: 0, last: 0, answered: false, waiting_since: isByMember(post) ? post.seq : 0 });

/**
 * Adds a reply to its thread's summary, unless it is deleted or already counted.
 * @param {Thread} thread
 * @param {Post} reply
 */
export function countReply(thread, reply) {
  const { seq, user, deleted } = reply;
  if (deleted || seq <= thread.last) return;
  thread.replies += 1;
  thread.last = seq;
  if (wroteAsStaff(reply)) {
    Object.assign(thread, { answered: true, waiting_since: 0 });
  } else if (thread.answered && user === thread.post.user && isByMember(reply) && isByMember(thread.post)) {
    thread.waiting_since ||= seq;
  }
}

/**
 * Whether a member's question has an answer that the staff have yet to check: one that the asker accepted,
 * or any reply while the staff have written none.
 * @type {(thread: Thread) => boolean}
 */
export const isUnconfirmed = ({ post, replies, answered }) =>
  !post.deleted && isByMember(post)
  && (post.accepted_by ? post.accepted_by === 'asker' : replies > 0 && !answered);

/**
 * Returns the key of what the asker is told below the replies.
 * @param {Thread} thread
 * @param {Post | undefined} answer The last reply, unless the asker wrote it or has declined it.
 */
export function promptFor({ post, waiting_since: waitingSince }, answer) {
  if (post.resolved) return 'isResolved';
  // If it waits despite the staff's reply, somebody has said that this reply is no answer.
  return !waitingSince || (answer && isByMember(answer)) ? 'didItAnswer' : 'isWaiting';
}
