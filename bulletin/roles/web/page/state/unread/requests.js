// @ts-check
// Exchanges read positions with the board. A name without a password keeps them in a cookie instead.

import { Refused, Unavailable, blockedAsOutage, read, write } from '../../api/ask.js';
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
export const unreadFields = (store) => ({ user: store.user, final: true, named: true, positions: unsavedPositions(store) });

/** @type {(store: Store) => Promise<UnreadReply>} */
export const fetchUnread = async (store) => {
  const { unread } = store;
  const reply = await write('unread', unreadFields(store));
  const { conversations } = reply;
  return conversations ? { ...reply, conversations } : estimateUnread(reply.channels, unread.positions);
};

/**
 * Stands in for the reply while servers of level 18 still run. Own and deleted posts count meanwhile.
 * @param {Replies.Unread[]} counted
 * @param {import('./positions.js').Positions} positions
 * @returns {Promise<UnreadReply>}
 */
async function estimateUnread(counted, positions) {
  const [{ settings }, list, inbox] = await Promise.all([
    read('settings'),
    read('channels'),
    read('unread', { private: true }),
  ]);
  const stored = new Map(Object.entries(settings.lido ?? {}));
  const mentions = new Map([...counted, ...inbox.channels].map((each) => [each.channel, each.mentions]));
  const channels = list.channels.map((name, index) => {
    const last = list.seqs[index] ?? 0;
    const seq =
      stored.get(name) ?? positions.all.get(`#${name}`)?.[1] ?? (settings.novos?.includes(name) ? 0 : last);
    return { name, read: seq, ranges: last > seq ? [seq + 1, last] : [], mentions: mentions.get(name) };
  });
  const partners = [...new Set([...stored.keys(), ...mentions.keys()])].filter(
    (name) => !list.channels.includes(name),
  );
  const messages = partners.map((name) => ({
    name,
    private: true,
    read: stored.get(name) ?? 0,
    ranges: mentions.get(name)?.flatMap((seq) => [seq, seq]),
  }));
  return { conversations: [...channels, ...messages] };
}

/**
 * Returns false if the board did not answer. The next save then tries again.
 * @param {Store} store
 * @param {ReturnType<import('./positions.js').Positions['unsaved']>[0]} position
 */
async function save({ user, unread }, { key, name, root, generation, seq }) {
  const channel = name.slice(1);
  const options = { keepalive: true };
  const order = unread.hasGenerations ? { generation } : { only_higher: !generation };
  // The board stores no generation for a thread. There, one only says that the position was lowered.
  const saved = root === undefined
    ? write('set', { user, setting: 'lido', which: channel, value: seq, ...order }, options)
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

/** @param {Store} store */
export async function savePositions(store) {
  if (!store.isLoaded) return;
  store.unread.hasReadNotification = false;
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
