// @ts-check
// Keeps the store's `saved`, `savedItems` and `scheduled` current. A user who has none causes no request.

import { ignoreRefusal, insist, read } from '../api/ask.js';
import { coalesced } from '../basics/coalesced.js';
import { language } from '../basics/locale.js';

/** @typedef {import('./store.js').Store} Store */
/** @typedef {import('../model/pending.js').PostChange} PostChange */

/** @type {(post: {channel?: string, dst?: string}) => string} For a private message, it names the recipient. */
export const destinationOf = ({ channel, dst }) => (channel ? `#${channel}` : `@${dst}`);

/** @param {import('../model/pending.js').Target} post */
export const savedKey = (post) => post.seq + destinationOf(post);

/**
 * Returns the key of a saved item, which is normally its post's `savedKey`. All erased recipients share one
 * name, so only the item's number tells the messages to them apart.
 * @type {(store: Store, item: Replies.SavedItem) => string}
 */
export const itemKey = (store, item) => (store.isErased(destinationOf(item)) ? `${item.number}` : savedKey(item));

/**
 * Returns the keys of the saved posts, as they will be after the user's changes.
 * @type {(store: Store, changes: PostChange[]) => Set<string>}
 */
export function savedAfter({ saved }, changes) {
  const saves = changes.filter(({ operation }) => operation === 'save');
  const result = saves.length ? new Set(saved) : saved;
  for (const { target, fields } of saves) result[fields.remove ? 'delete' : 'add'](savedKey(target));
  return result;
}

/**
 * Reads the user's saved items and scheduled posts into the store. It doesn't retry after a failure.
 * @param {Store} store
 */
export async function readLater(store) {
  const { saved, scheduled } = await read('later', { language });
  Object.assign(store, { saved: new Set(saved.map((item) => itemKey(store, item))), savedItems: saved, scheduled });
  for (const key of store.saved) store.reminders.delete(key);
  for (const entry of scheduled) if (entry.about) store.reminders.set(itemKey(store, entry.about), entry);
  store.signal({ event: 'later' });
}

/** @param {Store} store */
export function keepLaterCurrent(store) {
  const reload = coalesced(() => insist(() => readLater(store)));
  store.onChange(({ event }) => {
    const hasAny = store.settings.depois || store.saved.size || store.scheduled.length;
    // The board reports each change as one of the account, after which the settings are read again.
    if (hasAny && store.isLoaded && ['loaded', 'settings'].includes(event)) reload().catch(ignoreRefusal);
  });
}
