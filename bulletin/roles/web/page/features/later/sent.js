// @ts-check
// A scheduled post can go out while one of its dialogs is open. This finds the post that it has become.

import { Refused, read } from '../../api/ask.js';
import { writtenAt } from '../../model/posts.js';
import { refusal } from './time-fields.js';

const POSTS_SEARCHED = 100;

/** @typedef {import('../../state/store.js').Store} Store */
/** @typedef {Replies.ScheduledPost} Entry */

/**
 * Returns the post that an entry has become, if it is among its conversation's latest.
 * @type {(board: Store, entry: Entry) => Promise<Post | undefined>}
 */
async function findSent(board, { number, channel, dst, message, at, weekly }) {
  const { messages } = await read('history', { ...(channel ? { channel } : { with: dst }), limit: POSTS_SEARCHED });
  // The entry's number is the Lamport clock at which it was scheduled.
  return messages.filter((post) => board.isOwn(post) && post.message === message && post.clock > number
    && (!weekly || writtenAt(post) >= at)).at(-1);
}

/**
 * Returns the post that a weekly entry has sent since the page read the entry. `sentBefore` can't notice
 * that: the entry stays scheduled for its next time, so the board doesn't refuse a request about it.
 * @type {(board: Store, entry: Entry) => Promise<Post | undefined>}
 */
export const findRecurred = async (board, entry) =>
  (entry.weekly && !entry.stopped && entry.at * 1000 <= Date.now() ? findSent(board, entry) : undefined);

/**
 * Awaits a request that changes or cancels an entry. If the board refuses it because the entry was sent
 * meanwhile, this returns the post that was sent.
 * @type {(board: Store, entry: Entry, request: Promise<unknown>) => Promise<Post | undefined>}
 */
export async function sentBefore(board, entry, request) {
  try {
    await request;
    return undefined;
  } catch (error) {
    if (!(error instanceof Refused && error.reason === 'nao_agendada')) throw error;
  }
  const post = await findSent(board, entry);
  if (!post) throw refusal('noLongerWaits');
  return post;
}
