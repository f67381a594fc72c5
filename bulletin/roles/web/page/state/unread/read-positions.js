// @ts-check
// Saves how far the user has read: on the board for all devices, or in a cookie for a name without a password.

import { Refused, Unavailable, write } from '../../api/ask.js';
import { remember } from '../../basics/storage.js';

const INTERVAL = 30000; // ms
const THREADS_PER_SAVE = 20; // a name that gets a password may have hundreds
const STARTS_ON_LEAVING = 5;
const START_PAUSE_MIN = 1000; // ms
const START_PAUSE_FACTOR = 50; // so about one page in this many waits for such a write at any time
const BEFORE_PUSH = 2000; // ms; the board waits 5 s before it pushes a post
const EVENT_WAIT = 3000; // ms; a write that changes nothing has no event

/** @typedef {import('../store.js').Store} Store */

/** @type {Set<() => void>} Called at the next `read` event. */
const waiting = new Set();

/**
 * @param {string} operation
 * @param {object} fields
 * @returns {Promise<'saved' | 'refused' | 'unavailable'>}
 */
async function attempt(operation, fields) {
  try {
    await write(operation, fields, { keepalive: true });
    return 'saved';
  } catch (error) {
    if (error instanceof Unavailable) return 'unavailable';
    if (error instanceof Refused) return 'refused';
    throw error;
  }
}

/** @type {(store: Store, name: string, value: number, onlyHigher: boolean) => ReturnType<typeof attempt>} */
const send = (store, name, value, onlyHigher) => attempt('set', { user: store.user, setting: 'lido', which: name.slice(1), value, only_higher: onlyHigher });

/**
 * @param {Store} store
 * @param {{channel: string, root: number, seq: number}} position
 */
async function saveInThread(store, position) {
  const { channel, root, seq } = position;
  const outcome = await attempt('mark_thread', { user: store.user, channel, thread: root, seq, only_higher: true });
  if (outcome !== 'unavailable') store.threads.noteSent(position); // else it is retried with the next save
}

/**
 * @param {Store} store
 * @param {string} name
 * @param {number} value
 */
async function saveHigher(store, name, value) {
  const { marks } = store;
  const before = marks.onBoard()[name];
  // A page that is closing never gets the answer. At its next visit, it must not save this over a post that was marked as unread.
  if (!store.isOffline) marks.setOnBoard({ [name]: value });
  store.saving.add(name);
  const outcome = await send(store, name, value, true).finally(() => store.saving.delete(name));
  if (outcome !== 'saved' && marks.onBoard()[name] === value) marks.setOnBoard({ [name]: before });
  if (outcome !== 'unavailable' && store.read[name] >= value) store.noteSaved(name, value); // else it is retried, or has been lowered
}

/**
 * @param {Store} store
 * @param {string} name
 */
async function saveLowered(store, name) {
  const value = store.read[name];
  if (value !== undefined && (await send(store, name, value, false)) === 'unavailable') return; // retried with the next save
  if (store.read[name] < value) return; // an earlier post was marked meanwhile
  store.marks.setOnBoard({ [name]: value });
  store.marks.setLowered(name, false);
  store.signal({ event: 'lowered' });
}

/** @param {Store} store */
export async function savePositions(store) {
  store.hasReadNotification = false;
  if (!store.proven) {
    if (store.ready) await remember(store.user, store.read);
    return;
  }
  const lowered = store.marks.lowered();
  const higher = [...store.seen].filter(([name]) => !lowered.includes(name));
  const inThreads = store.threads.unsaved().slice(0, THREADS_PER_SAVE);
  // All at once: the page may be about to close.
  await Promise.all([
    ...lowered.map((name) => saveLowered(store, name)),
    ...higher.map(([name, value]) => saveHigher(store, name, value)),
    ...inThreads.map((position) => saveInThread(store, position)),
  ]);
}

/**
 * Makes a post, and those after it, unread on all the user's devices.
 * @param {Store} store
 * @param {string} name
 * @param {number} seq
 */
export async function markUnread(store, name, seq) {
  const read = store.read[name] ?? 0;
  const isUnsaved = store.proven && (store.saving.has(name) || read > (store.marks.onBoard()[name] ?? 0));
  store.lower(name, seq - 1);
  if (isUnsaved && (await send(store, name, read, true)) === 'saved') {
    // Another device may have read as far, and not saved it yet. It gives that up only if it sees the position go down.
    await new Promise((resolve) => {
      waiting.add(() => resolve(null));
      setTimeout(resolve, EVENT_WAIT);
    });
  }
  await savePositions(store);
}

/** @type {(store: Store, count: number) => Promise<unknown>} */
const saveStarts = (store, count) => Promise.all(store.unsavedStarts().slice(0, count).map((name) => saveHigher(store, name, store.read[name])));

/** @param {Store} store */
export const saveOnLeaving = (store) => Promise.all([savePositions(store), saveStarts(store, STARTS_ON_LEAVING)]);

/**
 * A newcomer has a starting position for every channel, and a whole class may join at once. So the slower the board, the longer the pauses.
 * @param {Store} store
 * @param {number} pause
 */
function keepSavingStarts(store, pause) {
  setTimeout(async () => {
    const began = Date.now();
    await saveStarts(store, 1);
    keepSavingStarts(store, Math.min(INTERVAL, Math.max(START_PAUSE_MIN, START_PAUSE_FACTOR * (Date.now() - began))));
  }, pause * (0.5 + Math.random()));
}

/** @param {Store} store */
export function saveReadPositions(store) {
  keepSavingStarts(store, START_PAUSE_MIN);
  setInterval(() => savePositions(store), INTERVAL);
  setInterval(() => store.hasReadNotification && store.settings.push && savePositions(store), BEFORE_PUSH);
  document.addEventListener('visibilitychange', () => document.hidden && saveOnLeaving(store));
  store.onChange(({ event }) => {
    if (event === 'loaded' && store.marks.lowered().length) savePositions(store);
    if (event !== 'read') return;
    for (const resume of waiting) resume();
    waiting.clear();
  });
}
