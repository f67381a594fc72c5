// @ts-check
// The list of scheduled posts and reminders, and the dialogs that edit, send and cancel them.

import { writeOnce } from '../../api/write-once.js';
import { copy, element } from '../../basics/dom.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { beginning } from '../../basics/text.js';
import { captionOf } from '../../model/caption.js';
import { listedName, viewerLink, withLines } from '../../model/files.js';
import { nextWeekly } from '../../model/local-time.js';
import { targetOf } from '../../model/pending.js';
import { writtenAt } from '../../model/posts.js';
import { fileAddress } from '../../state/file-address.js';
import { destinationOf } from '../../state/later.js';
import { previewKey } from '../../widgets/posts/preview.js';
import { question } from '../../widgets/question.js';
import { LiveList } from './list.js';
import { SavedPosts } from './saved-posts.js';
import { splitReminder } from './saving.js';
import { findSent, sentBefore } from './sent.js';
import { say } from './sentences.js';
import { TimeFields, describeTime, inWords, refusal, textField } from './time-fields.js';

const QUOTED_LENGTH = 200;

/** @typedef {import('../../state/store.js').Store} Store */
/** @typedef {Replies.ScheduledPost} Entry */

/** @param {Entry} entry They lack their sizes, which nothing here shows. */
const filesOf = ({ files = [] }) => /** @type {Attachment[]} */ (/** @type {unknown} */ (files));

/** @param {Entry} entry */
const textOf = (entry) => captionOf({ message: entry.message, arquivos: filesOf(entry) });

/** @param {Entry} entry */
const quoted = (entry) => beginning(textOf(entry), QUOTED_LENGTH);

/** @param {{nome: string, tipo?: string}} file */
const nameOf = ({ nome, tipo }) => listedName({ nome, tipo });

/** @type {(file: Attachment, user: string) => HTMLElement} */
function fileLink(file, user) {
  const href = fileAddress(file, user);
  const target = viewerLink(file, href) ?? { href, download: file.nome };
  return element('a', { dir: 'auto', ...target }, nameOf(file));
}

/** @param {Entry} entry Returns a checkbox for each attachment, and a function that returns the ticked files. */
function fileChoice({ files = [] }) {
  const boxes = files.map(() => element('input', { type: 'checkbox', name: 'file', checked: true }));
  return {
    ticks: files.map((file, index) =>
      element('label', { className: 'tick' }, boxes[index], say('keepFile', { name: nameOf(file) }))),
    kept: () => files.filter((_, index) => boxes[index].checked),
  };
}

/** @type {(entry: Entry, text: string, files: object[]) => string} Adds the lines that the user doesn't edit. */
function messageOf(entry, text, files) {
  const message = withLines([text.trim() && text, splitReminder(entry).link].filter(Boolean).join('\n'), files);
  if (!message) throw refusal('noText');
  return message;
}

/** @type {(sentence: Parameters<typeof say>[0], post: Post) => {title: string, help: string}} */
const aboutSent = (sentence, post) =>
  ({ title: say('sentTitle'), help: say(sentence, { time: inWords(writtenAt(post)) }) });

/** @type {(board: Store, entry: Entry, post: Post, typed: string) => void} */
function offerCorrection({ user }, entry, post, typed) {
  const text = textField(typed);
  const send = () =>
    writeOnce('edit', { user, ...targetOf(post), message: messageOf(entry, text.input.value, filesOf(entry)) });
  question({ ...aboutSent(entry.weekly ? 'sentThisWeek' : 'sentBeforeEdit', post), details: [text.node],
    button: say('correct'), send, focusesCancel: true });
}

/** @type {(board: Store, entry: Entry) => void} */
function edit(board, entry) {
  const { number, at, weekly: isWeekly, about, files = [] } = entry;
  const text = about ? textField(splitReminder(entry).note, { isNote: true }) : textField(textOf(entry));
  const { ticks, kept } = fileChoice(entry);
  const isMoved = isWeekly && entry.stopped && at * 1000 <= Date.now(); // else the series would stay stopped
  const due = new Date(at * 1000);
  const time = new TimeFields(isMoved ? nextWeekly(due) : due,
    { mayRepeat: !about && !files.length, isWeekly });
  const send = async () => {
    const message = messageOf(entry, text.input.value, kept());
    const request = writeOnce('reschedule', {
      user: board.user, number, message, ...(kept().length < files.length && { files: kept() }),
      // An unchanged time is not sent. It may be past, or belong to another time zone.
      ...((isMoved || time.isChanged) && time.read()),
    });
    // A series goes on after its post, so the board accepts the change.
    const mayHaveRecurred = isWeekly && message !== entry.message && at * 1000 <= Date.now();
    const post = await sentBefore(board, entry, request) ?? (mayHaveRecurred && await findSent(board, entry));
    if (post) offerCorrection(board, entry, post, text.input.value);
  };
  const details = [text.node, ...ticks, time.node];
  question({ title: sayCommon('edit'), details, button: sayCommon('save'), send });
}

/** @type {(board: Store, entry: Entry) => void} */
const sendNow = (board, entry) => question({
  title: say('sendQuestion', { place: board.shown(destinationOf(entry)) }),
  help: quoted(entry),
  details: entry.weekly ? [element('p', {}, say(entry.stopped ? 'resumesWeekly' : 'staysWeekly'))] : [],
  button: say('sendNow'),
  send: async () => {
    const request = writeOnce('send_scheduled', { user: board.user, number: entry.number });
    const post = await sentBefore(board, entry, request);
    if (post) question({ ...aboutSent('sentByItself', post), button: sayCommon('close') });
  },
});

/** @type {(board: Store, entry: Entry) => void} */
const cancel = (board, entry) => question({
  title: say('cancelQuestion'),
  help: quoted(entry),
  button: sayCommon('delete'),
  isDestructive: true,
  send: async () => {
    const { user } = board;
    const post = await sentBefore(board, entry, writeOnce('unschedule', { user, number: entry.number }));
    if (!post) return;
    question({ ...aboutSent('sentBeforeCancel', post), button: sayCommon('delete'), isDestructive: true,
      focusesCancel: true, send: () => writeOnce('delete', { user, ...targetOf(post) }) });
  },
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
    element('p', { className: 'delay' }, entry.delay ?? ''),
    element('p', { className: 'error' },
      explanation ? say(stopped ? 'stopped' : 'skipped', { problem: explanation }) : ''),
    element('p', { id: textId, className: 'waiting-text', dir: 'auto' },
      preview ? splitReminder(entry).note : textOf(entry)),
    preview ?? '',
    element('p', { className: 'waiting-files' }, ...filesOf(entry).map((file) => fileLink(file, board.user))),
    element('p', { className: 'muted' }, entry.keep_waiting ? say('keepsWaiting') : ''),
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
  const posts = new SavedPosts(board, { reminded: true });
  const listed = () => board.scheduled.filter((entry) => !name || destinationOf(entry) === name);
  const show = () => {
    const rows = listed().map((entry) => {
      const post = entry.about && posts.get(entry.about)?.post;
      const version = JSON.stringify([entry, post && previewKey(post)]);
      return { key: `${entry.number}`, version, draw: () => draw(board, entry, post && view.preview(post)) };
    });
    view.show(rows, rows.length || !board.savedItems ? '' : say('noScheduled'));
  };
  const reminded = () => listed().flatMap(({ about }) => about ?? []);
  const view = new LiveList(posts, 'scheduled-posts', say('scheduledTitle'), show, reminded);
  show();
  await view.refresh();
}
