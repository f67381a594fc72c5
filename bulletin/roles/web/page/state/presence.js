// @ts-check
// Polls who is online among the people on the screen, while too many are online for the stream to name them.

import { pause, read } from '../api/ask.js';
import { coalesced } from '../basics/coalesced.js';
import { ignoreFailure } from './people-requests.js';

const POLL_MS = 30_000;
const BATCH_SECONDS = 0.5;
const NAMES_MAX = 60; // they must fit into a URL

/** @param {import('./store.js').Store} store */
export function keepPresenceCurrent(store) {
  /** @type {Set<string>} The users who were shown since the last interval began. */
  const watched = new Set();
  /** @type {string[]} */
  const due = [];
  const poll = coalesced(async () => {
    await pause(BATCH_SECONDS);
    while (due.length) {
      const names = due.splice(0, NAMES_MAX);
      const reply = await read('online', { names: names.join('\n') }).catch(ignoreFailure);
      if (!reply || !store.crowd) continue;
      const { here } = reply;
      store.apply({ event: 'present', here, gone: names.filter((name) => !here.includes(name)) });
    }
  });
  store.watchPresence = (user) => {
    if (!store.crowd || document.hidden || watched.has(user)) return;
    watched.add(user);
    due.push(user);
    poll();
  };
  const refresh = () => {
    watched.clear();
    // The views redraw, and so tell whom they show now.
    if (store.crowd && !document.hidden) store.signal({ event: 'present', here: [], gone: [] });
  };
  setInterval(refresh, POLL_MS);
  document.addEventListener('visibilitychange', refresh);
}
