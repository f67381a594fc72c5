// @ts-check
// The sidebar's button that marks everything as read.

import { find, icon } from '../../basics/dom.js';
import { savePositions, saveTogether } from '../../state/unread/requests.js';
import { CHECKS } from '../../widgets/drawings.js';
import { question } from '../../widgets/question.js';
import { toast } from '../../widgets/toast.js';
import { say } from './sentences.js';

/**
 * @param {import('../../state/store.js').Store} board
 * @param {import('../composer/sender.js').Sender} sender
 */
export async function markAllRead(board, sender) {
  const { unread } = board;
  const marks = [...unread.posts.keys()].flatMap((name) => unread.marked(name).map((root) => ({ name, root })));
  for (const { name, root } of marks) unread.setMarked(name, root, false);
  unread.seeAll();
  sender.hooks.changed('');
  // The outbox outlasts an outage, and keeps a removal behind a mark that is still waiting there.
  const isWaiting = [...sender.outbox.changes()].some(({ markedRoot }) => markedRoot);
  if (isWaiting || !(await saveTogether(board, marks.map(({ name }) => name)))) {
    for (const { name, root } of marks) sender.setThreadUnread(name, root, false);
  }
  await savePositions(board);
}

/**
 * Returns a function that updates the button, which is there only while something may be unread.
 * @param {import('../../state/store.js').Store} board
 * @param {HTMLElement} button
 * @param {import('../composer/sender.js').Sender} sender
 */
export function offerAllRead(board, button, sender) {
  button.title = say('markAllRead');
  button.setAttribute('aria-label', button.title);
  button.append(icon(CHECKS));
  const send = () => {
    markAllRead(board, sender);
    toast(say('allRead'));
  };
  button.onclick = () => {
    find('home-open')?.focus(); // the dialog returns the focus there, since this button may be gone
    question({
      title: say('allReadQuestion'),
      help: say('allReadHelp', board.unread.totals()),
      button: say('markRead'),
      send,
    });
  };
  return () => {
    // The count of a threaded channel leaves out the replies that its list has shown as new.
    const hasNewReplies = (/** @type {string} */ channel) =>
      (board.channels.get(channel) ?? 0) > board.unread.readTo(`#${channel}`);
    button.hidden = !board.unread.totals().count && ![...board.threaded].some(hasNewReplies);
  };
}
