// @ts-check
// Tells a muted user so, before they write.

import { find } from '../../basics/dom.js';
import { dateFormatter, wanted } from '../../basics/locale.js';
import { say } from '../../basics/sentences.js';
import { isPermanent } from '../../model/mute-durations.js';

const CHECK_MS_MAX = 3_600_000; // a timer overflows after 24 days
const moment = dateFormatter(wanted, { dateStyle: 'short', timeStyle: 'short' });
let timer = 0;

/**
 * @param {import('../../state/store.js').Store} board
 * @param {ChannelSettings} channel
 */
export function showMute(board, channel) {
  const notice = /** @type {HTMLElement} */ (find('mute-notice'));
  const until = Math.max(
    ...[board.settings, channel].map(({ silenciado }) => Number(silenciado?.[board.user]) || 0),
  );
  const remaining = until * 1000 - Date.now();
  clearTimeout(timer);
  notice.hidden = remaining <= 0;
  if (notice.hidden) return;
  const text = say(isPermanent(until) ? 'mutedForGood' : 'mutedUntil', { time: moment.format(until * 1000) });
  if (notice.textContent !== text) notice.textContent = text;
  timer = setTimeout(() => showMute(board, channel), Math.min(remaining, CHECK_MS_MAX));
}
