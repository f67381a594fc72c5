// @ts-check
// Tells the user of the operator's periods, and drops the posts that have expired under them.
// Only a board with a period loads this.

import { find } from '../../basics/dom.js';
import { wanted } from '../../basics/locale.js';
import { sentenceTable } from '../../basics/sentence-table.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { local } from '../../basics/storage.js';
import { periodDays } from '../../model/periods.js';
import { showAccountNotice } from '../../widgets/account-notice.js';

const NOTICE = 'expiry-notice';
const SWEEP_INTERVAL_MS = 600_000;

const say = sentenceTable({
  prazo_privadas: 'From {date} on, private messages and group messages older than {days} days will be permanently deleted.',
  prazo_canais: 'From {date} on, posts in all channels older than {days} days will be permanently deleted.',
  unprotected: 'Pinning or saving doesn’t keep them.',
  privatePeriod: 'Messages are deleted after {days} days.',
  channelPeriod: ['Posts are deleted after {number} day.', 'Posts are deleted after {number} days.'],
});

/**
 * @typedef {import('../../state/store.js').Store} Store
 *
 * @typedef {object} Page The parts that hold posts.
 * @property {Store} board
 * @property {{posts: {items: Post[]}, others: Map<number, Post | {deleted: true} | undefined>, show: () => void} | null}
 *   conversation
 * @property {{results: Post[], closeMatches: Post[], show: () => void}} search
 * @property {{settings: ChannelSettings}} topic
 * @property {import('../../state/loader.js').Loader} loader
 */

/**
 * Shows a notice about the periods that have yet to take effect. Once the user has closed it, it returns only
 * for a period with a new start.
 * @param {Store} board
 */
function updateNotice({ settings, user }) {
  const waiting = /** @type {const} */ (['prazo_privadas', 'prazo_canais'])
    .map((name) => ({ name, days: settings[name] ?? 0, start: settings[`${name}_desde`] ?? 0 }))
    .filter(({ start }) => 1000 * start > Date.now());
  const key = `${NOTICE}/${user}`;
  /**
   * The starts of the periods whose notice was closed. A period that is made longer keeps its start, so it
   * gets no new notice.
   * @type {number[]}
   */
  const closed = JSON.parse(local.get(key) ?? '[]');
  if (waiting.every(({ start }) => closed.includes(start))) return void find(NOTICE)?.remove();
  const sentences = waiting.map(({ name, days, start }) =>
    say(name, { days, date: new Date(1000 * start).toLocaleDateString(wanted, { day: 'numeric', month: 'long' }) }));
  showAccountNotice(NOTICE, [...sentences, say('unprotected')].join(' '), sayCommon('close'), () => {
    local.set(key, JSON.stringify(waiting.map(({ start }) => start)));
    find(NOTICE)?.remove();
  });
}

/**
 * Returns the sentence that follows the beginning of the open conversation, or ''.
 * @param {Page} page
 * @param {string} name
 */
function describePeriod({ board, topic }, name) {
  const isPrivate = name[0] === '@' || board.isGroup(name);
  const days = periodDays(board.settings, isPrivate);
  if (days === Infinity) return '';
  return ` ${isPrivate ? say('privatePeriod', { days })
    : say('channelPeriod', { number: Math.min(days, topic.settings.guardar_dias ?? days) })}`;
}

/**
 * Drops the expired posts from what the page shows.
 *
 * With a connection, the open conversation is read again instead. The board may keep a message for another day,
 * and if the page hid it, it would count as unread although nobody could read it.
 * @param {Page} page
 */
function dropExpired({ board, conversation, search, loader }) {
  const isKept = (/** @type {Post} */ post) => !board.isExpired(post);
  const quoted = [...(conversation?.others ?? [])].filter(([, post]) => post && 'recebido' in post && !isKept(post));
  const showsExpired = quoted.length > 0 || Boolean(conversation?.posts.items.some(board.isExpired));
  if (conversation && showsExpired && board.isOffline) {
    conversation.posts.items = conversation.posts.items.filter(isKept);
    for (const [number] of quoted) conversation.others.set(number, { deleted: true });
    conversation.show();
  }
  search.results = search.results.filter(isKept);
  search.closeMatches = search.closeMatches.filter(isKept);
  search.show();
  // Unread private messages may have expired even if their conversation's last one hasn't, so count again.
  const hasUnread = [...board.unread.posts.keys()].some((name) => name[0] === '@' && board.unread.count(name));
  if (hasUnread && !board.isOffline) loader.recountSoon();
  board.dropExpired();
  // This event also updates the list of saved posts, and saves the offline copy.
  board.signal({ event: 'reloaded', streams: showsExpired && !board.isOffline ? [''] : [] });
}

/** @param {Page} page */
export function followPeriods(page) {
  const { board } = page;
  const sweep = () => {
    updateNotice(board);
    const shortest = Math.min(periodDays(board.settings, true), periodDays(board.settings, false));
    if (shortest === Infinity) return; // no period is in effect
    page.conversation?.show(); // a period may just have taken effect
    dropExpired(page);
  };
  board.describePeriod = (name) => describePeriod(page, name);
  board.onChange(({ event }) => ['board', 'settings'].includes(event) && updateNotice(board));
  setInterval(sweep, SWEEP_INTERVAL_MS);
  updateNotice(board);
  page.conversation?.show();
}
