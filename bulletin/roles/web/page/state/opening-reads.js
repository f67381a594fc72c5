// @ts-check

import { SMALL_BOARD_PEOPLE } from './directory.js';
import { unreadFields } from './unread/requests.js';

/**
 * Predicts the requests of a load, field for field. The first post waits for the settings, so those come first.
 * @param {import('./store.js').Store} store
 * @returns {import('../api/batch.js').Read[]}
 */
export function openingReads(store) {
  const { user } = store;
  return [
    { operation: 'settings', fields: { user, mine: true } },
    { operation: 'channels', fields: { user, mine: true } },
    { operation: 'find_people', fields: { user, near: true, limit: SMALL_BOARD_PEOPLE } },
    { operation: 'unread', fields: unreadFields(store), after: 0 },
  ];
}
