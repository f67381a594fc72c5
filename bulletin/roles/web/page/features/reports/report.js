// @ts-check
// Says who would see a report, asks for a reason, and sends it.

import { read, write } from '../../api/ask.js';
import { element } from '../../basics/dom.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { excerpt } from '../../model/formatting/plain.js';
import { displayName } from '../../model/names/directory.js';
import { question } from '../../widgets/question.js';
import { toast } from '../../widgets/toast.js';
import { say } from './sentences.js';

/** In UTF-16 units, of up to three bytes each. The board accepts 1,000 bytes. */
const REASON_LENGTH_MAX = 333;

/**
 * @param {import('../../state/store.js').Store} board
 * @param {Post} post
 */
export async function askToReport(board, post) {
  const place = { user: board.user, channel: post.channel ?? '' };
  const origin = { author: post.src ?? post.user, by_webhook: Boolean(post.bot && !post.dono) };
  const audience = await read('check_report', { ...place, ...origin });
  if (!audience.reviewers.length) {
    return question({ title: sayCommon('report'), help: say('noReviewer'), button: 'OK', send: () => {} });
  }
  const names = [...audience.reviewers.map(displayName), ...(audience.more ? ['…'] : [])].join(', ');
  const recipients = say(audience.to_moderators ? 'toModerators' : 'toAdministrators', { names });
  question({
    title: say('question'),
    help: excerpt(post, 200),
    details: [element('p', {}, recipients), element('p', {}, say('disclosure'))],
    fields: /** @type {any} */ ([
      { label: say('reason'), required: false, maxLength: REASON_LENGTH_MAX, autocomplete: 'off' },
    ]),
    button: sayCommon('report'),
    send: async (/** @type {string} */ reason) => {
      const answer = await write('report', { ...place, seq: post.seq, reason });
      toast(say(answer.to_moderators ? 'sentToModerators' : 'sentToAdministrators'));
    },
  });
}
