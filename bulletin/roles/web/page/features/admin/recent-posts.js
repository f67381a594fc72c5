// @ts-check
// Deletes what somebody posted in the channels in the last day, which administrators can add to a mute or a removal.

import { random, write } from '../../api/ask.js';
import { element } from '../../basics/dom.js';
import { sentenceTable } from '../../basics/sentence-table.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { question } from '../../widgets/question.js';

const say = sentenceTable({
  offer: 'Also permanently delete their posts of the last 24 hours, in all channels. '
    + 'Anonymous ones go too, which can show who wrote them.',
  question: 'Delete what {name} posted in the last 24 hours?',
  help: 'They are permanently deleted in all channels. Private messages and group conversations stay.',
  none: 'There were no posts to delete.',
  deleted: ['{number} post was deleted.', '{number} posts were deleted.'],
});

/**
 * Returns a checkbox that offers the deletion, and its label.
 * @param {string} id
 * @returns {{box: HTMLInputElement, label: HTMLElement}}
 */
export function deletionOffer(id) {
  const box = element('input', { type: 'checkbox', id });
  return { box, label: element('label', { className: 'tick' }, box, element('span', {}, say('offer'))) };
}

/**
 * Asks before a deletion, since it can't be undone.
 * @type {(name: string, send: () => Promise<unknown>, help?: string) => void}
 */
export const askToDeleteRecent = (name, send, help = say('help')) => question({
  title: say('question', { name }), help, button: sayCommon('delete'), send, isDestructive: true,
  focusesCancel: true,
});

/**
 * Deletes batch after batch, and says after each one how many posts that makes.
 * @param {string} user The administrator.
 * @param {string[]} authors
 * @param {(sentence: string) => void} report
 * @param {boolean} everything Whether private messages and new channels are deleted too.
 */
export async function deleteRecentPosts(user, authors, report, everything = false) {
  let count = 0;
  for (const which of authors) {
    for (let hasMore = true; hasMore; ) {
      const { deleted, more } = await write('delete_recent', { user, which, everything, id: random(16) });
      hasMore = deleted > 0 || Boolean(more);
      count += deleted;
      report(say(count ? 'deleted' : 'none', { number: count }));
    }
  }
}
