// @ts-check
// The warning while a server's search index is behind, as after a restore.

import { ignoreRefusal, insist, pause, read } from '../../api/ask.js';
import { find } from '../../basics/dom.js';
import { spreadWindow } from '../../basics/spread.js';
import { showAccountNotice } from '../../widgets/account-notice.js';
import { say } from './sentences.js';

const POLL_SECONDS_MIN = 5;
const POLL_SECONDS_MAX = 120;
const SAME_REBUILD_MS = 900_000;

let isWaiting = false;
let rebuild = { pollSeconds: POLL_SECONDS_MIN, isDismissed: false };
let lastWaitEndedAt = -Infinity;

function dismiss() {
  rebuild.isDismissed = true;
  find('index-notice')?.remove();
}

/**
 * Shows the warning until the index has caught up, and then has the lists and counts read again.
 * @param {import('../../state/loader.js').Loader} loader
 */
export async function waitForIndex(loader) {
  if (isWaiting) return;
  isWaiting = true;
  // Servers answer in turn, so a poll can miss the one that is behind. The next wait continues the backoff.
  if (Date.now() - lastWaitEndedAt > SAME_REBUILD_MS) {
    rebuild = { pollSeconds: POLL_SECONDS_MIN, isDismissed: false };
  }
  if (!rebuild.isDismissed) showAccountNotice('index-notice', say('indexing'), say('dismiss'), dismiss);
  while (isWaiting) {
    const seconds = rebuild.pollSeconds;
    rebuild.pollSeconds = Math.min(2 * seconds, POLL_SECONDS_MAX);
    await pause(seconds + Math.random() * Math.max(seconds, spreadWindow(loader.store.online) / 1000));
    const reply = await insist(() => read('mentions', { limit: 1 })).catch(ignoreRefusal);
    isWaiting = Boolean(reply?.incomplete);
  }
  lastWaitEndedAt = Date.now();
  find('index-notice')?.remove();
  loader.reloadSoon();
}
