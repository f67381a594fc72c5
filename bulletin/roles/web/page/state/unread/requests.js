// @ts-check
// Exchanges read positions with the board. A name without a password keeps them in a cookie instead.

import { Refused, Unavailable, blockedAsOutage, write } from '../../api/ask.js';
import { POSITIONS_PER_WRITE_MAX } from '../../basics/limits.js';
import { remember, rememberName } from '../../basics/storage.js';

const SAVE_INTERVAL_MS = 30_000;
const BEFORE_PUSH_MS = 2000; // the board waits 5 s before it pushes a post
const WRITES_AT_ONCE = 30; // browsers limit the requests that may outlive their page
const SENT_POSITIONS_MAX = 2000;

/** @typedef {import('../store.js').Store} Store */

/** @type {(store: Store) => string} Returns the `positions` of a request. */
export const unsavedPositions = ({ unread }) =>
  unread.positions
    .unsaved()
    .slice(-SENT_POSITIONS_MAX)
    .map(({ root = '-', generation, seq, name }) => `${root} ${generation} ${seq} ${name.slice(1)}`)
    .join('\n');

/** @param {Store} store */
export const unreadFields = (store) =>
  ({ user: store.user, final: true, named: true, replies: true, positions: unsavedPositions(store) });

/** @param {Store} store */
export const fetchUnread = (store) =>
  /** @type {Promise<UnreadReply>} */ (write('unread', unreadFields(store)));

/**
 * Returns false if the board did not answer. The next save then tries again.
 * @param {Store} store
 * @param {ReturnType<import('./positions.js').Positions['unsaved']>[0]} position
 */
async function save({ user, unread }, { key, name, root, generation, seq }) {
  const channel = name.slice(1);
  const options = { keepalive: true };
  // The board stores no generation for a thread. There, one only says that the position was lowered.
  const saved = root === undefined
    ? write('set', { user, setting: 'lido', which: channel, value: seq, generation }, options)
    : write('mark_thread', { user, channel, thread: root, seq, only_higher: !generation }, options);
  try {
    await saved.catch(blockedAsOutage);
  } catch (error) {
    if (error instanceof Unavailable || (error instanceof Refused && error.doubtsLogin)) return false;
    if (!(error instanceof Refused)) throw error; // a refused position would be refused again
  }
  if (unread.positions.all.has(key)) unread.positions.merge([[key, [generation, seq, true]]]);
  return true;
}

/**
 * Saves the positions in conversations with few writes. Returns false if they must be saved one by one.
 * @param {Store} store
 * @param {string[]} unmarked All channels with threads that are marked as unread, to remove those marks.
 */
export async function saveTogether(store, unmarked = []) {
  if (!store.isLoaded || !store.proven) return false;
  const { user, unread: { positions } } = store;
  const unsaved = positions.unsaved().filter(({ root }) => root === undefined).map(({ name }) => name);
  const names = [...new Set([...unmarked, ...unsaved])];
  while (names.length) {
    const batch = names.splice(0, POSITIONS_PER_WRITE_MAX).map((name) => ({ name, at: positions.get(name) }));
    const lines = batch.map(({ name, at }) => `- ${at[0]} ${at[1]} ${name.slice(1)}`).join('\n');
    try {
      await write('mark_read', { user, positions: lines, unmark: unmarked.length > 0 }, { keepalive: true });
    } catch (error) {
      if (error instanceof Unavailable || error instanceof Refused) return false;
      throw error;
    }
    const kept = batch.filter(({ name }) => positions.all.has(name));
    positions.merge(kept.map(({ name, at }) => [name, [at[0], at[1], true]]));
  }
  return true;
}

/** @param {Store} store */
export async function savePositions(store) {
  if (!store.isLoaded) return;
  store.unread.hasReadNotification = false;
  if (store.unread.positions.unsaved().length > WRITES_AT_ONCE) await saveTogether(store);
  const unsaved = store.unread.positions.unsaved();
  if (!store.proven) {
    const inConversations = unsaved.filter(({ root }) => root === undefined);
    await remember(store.user, Object.fromEntries(inConversations.map(({ name, seq }) => [name, seq])));
    return;
  }
  while (unsaved.length) {
    const answered = await Promise.all(unsaved.splice(0, WRITES_AT_ONCE).map((each) => save(store, each)));
    if (answered.includes(false)) return;
  }
}

/** @param {Store} store */
export function keepPositionsSaved(store) {
  setInterval(() => savePositions(store), SAVE_INTERVAL_MS);
  setInterval(
    () => store.unread.hasReadNotification && store.settings.push && savePositions(store),
    BEFORE_PUSH_MS,
  );
  document.addEventListener('visibilitychange', () => document.hidden && savePositions(store));
  store.onChange(({ event }) => {
    if (event !== 'loaded' || !store.proven) return;
    savePositions(store);
    rememberName(store.user);
  });
}
