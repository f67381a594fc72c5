// @ts-check
// The warning while a server's search index is behind, as after a restore.

import { ignoreRefusal, insist, pause, read } from '../../api/ask.js';
import { find } from '../../basics/dom.js';
import { showAccountNotice } from '../../widgets/account-notice.js';
import { say } from './sentences.js';

const POLL_SECONDS_MIN = 5;
const POLL_SECONDS_MAX = 120;

let isWaiting = false;

/**
 * Shows the warning until the index has caught up, and then has the lists and counts read again.
 * @param {import('../../state/loader.js').Loader} loader
 */
export async function waitForIndex(loader) {
  if (isWaiting) return;
  isWaiting = true;
  const dismiss = () => find('index-notice')?.remove();
  showAccountNotice('index-notice', say('indexing'), say('dismiss'), dismiss);
  for (let seconds = POLL_SECONDS_MIN; isWaiting; seconds = Math.min(2 * seconds, POLL_SECONDS_MAX)) {
    await pause(seconds * (1 + Math.random()));
    const reply = await insist(() => read('mentions', { limit: 1 })).catch(ignoreRefusal);
    isWaiting = Boolean(reply?.incomplete);
  }
  dismiss();
  loader.reloadSoon();
}
