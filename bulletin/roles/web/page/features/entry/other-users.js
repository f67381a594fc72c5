// @ts-check
// A browser has one user at a time. Another login would stay hidden in it, and outlast "Log out".

import { isShared } from '../../basics/shared-computer.js';
import { erase, local } from '../../basics/storage.js';
import { unsubscribe } from '../push/subscription.js';

/**
 * Logs out everybody else. Their open tabs notice that, and `endLogins` revokes their tokens.
 * @param {string} user Who has just logged in.
 */
export function logOutOthers(user) {
  for (const key of local.keys('read/')) {
    const other = key.slice('read/'.length);
    if (other !== user) erase(other);
  }
  const subscriber = local.get('push'); // null after the storage was cleared, which a subscription survives
  if (subscriber !== user || isShared()) unsubscribe(subscriber).catch(console.warn);
}
