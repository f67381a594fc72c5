// @ts-check
// Saves and unsaves a post. Unsaving makes the board cancel the post's reminder, so the page sets the
// reminder again if the user saves the post again.

import { language } from '../../basics/locale.js';
import { sentenceTable } from '../../basics/sentence-table.js';
import { savedKey } from '../../state/later.js';
import { toast } from '../../widgets/toast.js';

export const say = sentenceTable({
  reminderCancelled: 'Removed with its reminder. Save it again to get both back.',
  reminderRestored: 'Saved again, with its reminder.',
});

/** @typedef {import('../../state/store.js').Store} Store */
/** @typedef {import('../../model/pending.js').Target} Target */

/** The last line of a post's reminder. */
const LINK_LINE = /(?:^|\n)([^\n]*#\S+\/\d+)$/;

/**
 * Splits a reminder's message into the user's text and the link that the board has added.
 * @param {Replies.ScheduledPost} entry
 */
export function splitReminder({ about, message }) {
  const found = about ? LINK_LINE.exec(message) : null;
  return { note: message.slice(0, found?.index), link: found?.[1] ?? '' };
}

/**
 * Returns a post's reminder if its time is ahead, even one that unsaving the post has cancelled.
 * @type {(board: Store, post: Target) => Replies.ScheduledPost | undefined}
 */
export function reminderOf(board, post) {
  const reminder = board.reminders.get(savedKey(post));
  return reminder && reminder.at * 1000 > Date.now() ? reminder : undefined;
}

/**
 * Returns the fields of the request that sets a cancelled reminder again.
 * @param {Replies.ScheduledPost} reminder
 */
export const restoring = (reminder) =>
  ({ at: reminder.at, message: splitReminder(reminder).note || undefined, language });

/** @type {(sender: import('../composer/sender.js').Sender, post: Target, remove: boolean) => void} */
export function changeSaved(sender, post, remove) {
  const reminder = reminderOf(sender.board, post);
  sender.change('save', post, { remove });
  if (!reminder) return;
  if (!remove) sender.change('remind', post, restoring(reminder));
  toast(say(remove ? 'reminderCancelled' : 'reminderRestored'));
}
