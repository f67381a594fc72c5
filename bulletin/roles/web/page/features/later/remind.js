// @ts-check
// The dialog that sets a reminder of a post.

import { writeOnce } from '../../api/write-once.js';
import { element } from '../../basics/dom.js';
import { language } from '../../basics/locale.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { usualTimes } from '../../model/local-time.js';
import { targetOf } from '../../model/pending.js';
import { renderedExcerpt } from '../../widgets/posts/preview.js';
import { question } from '../../widgets/question.js';
import { toast } from '../../widgets/toast.js';
import { reminderOf, splitReminder } from './saving.js';
import { say } from './sentences.js';
import { TimeFields, inWords, textField } from './time-fields.js';

/** @typedef {import('../../state/store.js').Store} Store */

/** @type {(board: Store, post: Post) => void} */
export function askToRemind(board, post) {
  const earlier = reminderOf(board, post);
  const time = new TimeFields(earlier ? new Date(earlier.at * 1000) : usualTimes().inAnHour);
  const note = textField(earlier ? splitReminder(earlier).note : '', { isNote: true });
  const send = async () => {
    const { at } = time.read();
    const message = note.input.value.trim() || undefined;
    await writeOnce('remind', { user: board.user, ...targetOf(post), at, message, language });
    toast(say('remindsAt', { time: inWords(at) }));
  };
  const quote = element('div', { className: 'quote later-quote' }, renderedExcerpt(post, 100));
  const details = [quote, time.node, note.node];
  question({ title: sayCommon('remind'), help: say('remindHelp'), details, button: sayCommon('remind'), send });
}
