// @ts-check
// The dialog that sets a reminder of a post.

import { writeOnce } from '../../api/write-once.js';
import { element } from '../../basics/dom.js';
import { language } from '../../basics/locale.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { usualTimes } from '../../model/local-time.js';
import { targetOf } from '../../model/pending.js';
import { savedKey } from '../../state/later.js';
import { renderedExcerpt } from '../../widgets/posts/preview.js';
import { question } from '../../widgets/question.js';
import { toast } from '../../widgets/toast.js';
import { say } from './sentences.js';
import { TimeFields, inWords } from './time-fields.js';

/** @typedef {import('../../state/store.js').Store} Store */

/** @type {(board: Store, post: import('../../model/pending.js').Target) => number | undefined} */
export const reminderTime = (board, post) =>
  board.scheduled.find(({ about }) => about && savedKey(about) === savedKey(post))?.at;

/** @type {(board: Store, post: Post) => void} */
export function askToRemind(board, post) {
  const earlier = reminderTime(board, post);
  const time = new TimeFields(earlier ? new Date(earlier * 1000) : usualTimes().inAnHour);
  const send = async () => {
    const { at } = time.read();
    await writeOnce('remind', { user: board.user, ...targetOf(post), at, language });
    toast(say('remindsAt', { time: inWords(at) }));
  };
  const details = [element('div', { className: 'quote later-quote' }, renderedExcerpt(post, 100)), time.node];
  question({ title: sayCommon('remind'), help: say('remindHelp'), details, button: sayCommon('remind'), send });
}
