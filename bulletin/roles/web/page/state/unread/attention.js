// @ts-check
// Reads the servers' attention flags, which say whether a post is for the user, and whether it notifies.

import { FOR_USER, FROM_BLOCKED, NOTIFIES } from '../../basics/limits.js';

/** @param {{attention?: number}} event */
export const isFromBlocked = ({ attention = 0 }) => Boolean(attention & FROM_BLOCKED);

/** @param {{attention?: number}} event The result is undefined if the server didn't say. */
export const isForUser = ({ attention }) =>
  attention === undefined ? undefined : Boolean(attention & FOR_USER);

/** @param {{attention?: number}} event */
export const notifies = ({ attention = 0 }) => Boolean(attention & NOTIFIES);

/**
 * Merges a batch's `attention` events, which have this user's flags, into the events of their posts.
 * @param {BoardEvent[]} events
 * @returns {BoardEvent[]}
 */
export function withOwnAttention(events) {
  const own = new Map();
  return events.flatMap((event) => {
    if (event.event === 'attention') {
      for (const clock of event.clocks) own.set(clock, event.attention);
      return [];
    }
    const isOverridden = 'post' in event && own.has(event.post.clock);
    return isOverridden ? { ...event, attention: own.get(event.post.clock) } : event;
  });
}
