// @ts-check
// The list of scheduled posts and reminders, and the dialogs that edit, send and cancel them.

import { writeOnce } from '../../api/write-once.js';
import { copy, element } from '../../basics/dom.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { beginning } from '../../basics/text.js';
import { captionOf } from '../../model/caption.js';
import { listedName, withLines } from '../../model/files.js';
import { nextWeekly } from '../../model/local-time.js';
import { destinationOf } from '../../state/later.js';
import { previewKey } from '../../widgets/posts/preview.js';
import { question } from '../../widgets/question.js';
import { LiveList } from './list.js';
import { say } from './sentences.js';
import { TimeFields, describeTime, refusal, textField } from './time-fields.js';

const QUOTED_LENGTH = 200;
/** The last line of a post's reminder. */
const LINK_LINE = /\n?.*#\S+\/\d+$/;

/** @typedef {import('../../state/store.js').Store} Store */
/** @typedef {Replies.ScheduledPost} Entry */

/** @param {Entry} entry They lack their sizes, which nothing here shows. */
const filesOf = ({ files = [] }) => /** @type {Attachment[]} */ (/** @type {unknown} */ (files));

/** @param {Entry} entry */
const textOf = (entry) => captionOf({ message: entry.message, arquivos: filesOf(entry) });

/** @param {Entry} entry */
const quoted = (entry) => beginning(textOf(entry), QUOTED_LENGTH);

/** @type {(board: Store, entry: Entry) => void} */
function edit({ user }, entry) {
  const { number, at, weekly: isWeekly, about, files = [] } = entry;
  const text = textField(textOf(entry));
  const isMoved = isWeekly && entry.stopped && at * 1000 <= Date.now(); // else the series would stay stopped
  const due = new Date(at * 1000);
  const time = new TimeFields(isMoved ? nextWeekly(due) : due,
    { mayRepeat: !about && !files.length, isWeekly });
  const send = async () => {
    const message = withLines(text.input.value, files);
    if (!message.trim()) throw refusal('noText');
    // An unchanged time is not sent. It may be past, or belong to another time zone.
    await writeOnce('reschedule', { user, number, message, ...((isMoved || time.isChanged) && time.read()) });
  };
  question({ title: sayCommon('edit'), details: [text.node, time.node], button: sayCommon('save'), send });
}

/** @type {(board: Store, entry: Entry) => void} */
const sendNow = (board, entry) => question({
  title: say('sendQuestion', { place: board.shown(destinationOf(entry)) }),
  help: quoted(entry),
  details: entry.weekly ? [element('p', {}, say(entry.stopped ? 'resumesWeekly' : 'staysWeekly'))] : [],
  button: say('sendNow'),
  send: () => writeOnce('send_scheduled', { user: board.user, number: entry.number }),
});

/** @type {(board: Store, entry: Entry) => void} */
const cancel = ({ user }, entry) => question({
  title: say('cancelQuestion'),
  help: quoted(entry),
  button: sayCommon('delete'),
  isDestructive: true,
  send: () => writeOnce('unschedule', { user, number: entry.number }),
});

/** @type {(board: Store, entry: Entry, preview?: HTMLElement) => (Node | string)[]} */
function draw(board, entry, preview) {
  const { number, dst, reply, at, weekly, stopped, problem, explanation } = entry;
  const [name, isReminder] = [destinationOf(entry), dst === board.user];
  const place = board.shown(name);
  const textId = `scheduled-${number}`;
  /** @type {(action: string, label: string, act: typeof edit) => HTMLElement} */
  const button = (action, label, act) => element('button',
    { type: 'button', className: 'plain', name: action, 'aria-describedby': textId,
      onclick: () => act(board, entry) },
    label);
  const copyButton = button('copy', sayCommon('copyText'), () => {
    copyButton.textContent = sayCommon(copy(textOf(entry)) ? 'copied' : 'notCopied');
  });
  const hasNoDestination = problem === 'channel_was_deleted' || board.isErased(name);
  return [
    element('h3', {}, isReminder ? say('reminder') : reply && !dst ? say('inThread', { place }) : place),
    element('p', { className: stopped ? 'muted' : 'due' },
      stopped && weekly ? say('weeklyStopped') : describeTime(at, weekly)),
    element('p', { className: 'error' },
      explanation ? say(stopped ? 'stopped' : 'skipped', { problem: explanation }) : ''),
    element('p', { id: textId, className: 'waiting-text', dir: 'auto' },
      preview ? textOf(entry).replace(LINK_LINE, '') : textOf(entry)),
    preview ?? '',
    element('p', { className: 'muted' }, filesOf(entry).map(listedName).join(', ')),
    element('div', { className: 'later-links' },
      hasNoDestination ? copyButton : button('edit', stopped ? say('resume') : sayCommon('edit'), edit),
      hasNoDestination || (isReminder && !stopped) ? '' : button('send', say('sendNow'), sendNow),
      button('cancel', say('cancel'), cancel)),
  ];
}

/**
 * @param {Store} board
 * @param {string} [name] A conversation, to list only what is scheduled for it.
 */
export async function openScheduled(board, name) {
  /** @type {Map<number, Post | undefined>} */
  let reminded = new Map();
  const listed = () => board.scheduled.filter((entry) => !name || destinationOf(entry) === name);
  const show = () => {
    const rows = listed().map((entry) => {
      const post = entry.about && reminded.get(entry.about.number);
      const version = JSON.stringify([entry, post && previewKey(post)]);
      return { key: `${entry.number}`, version, draw: () => draw(board, entry, post && view.preview(post)) };
    });
    view.show(rows, rows.length ? '' : say('noScheduled'));
  };
  const reread = async () => {
    const saved = await view.readSaved(listed().flatMap(({ about }) => about ?? []), { reminded: true });
    reminded = new Map(saved.map(({ number, post }) => [number, post]));
  };
  const view = new LiveList(board, 'scheduled-posts', say('scheduledTitle'), show, reread);
  show();
  await view.refresh();
}
