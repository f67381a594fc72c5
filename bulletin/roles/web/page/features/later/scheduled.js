// @ts-check
// The list of scheduled posts and reminders, and the dialogs that edit, send and cancel them.

import { writeOnce } from '../../api/write-once.js';
import { copy, element } from '../../basics/dom.js';
import { language } from '../../basics/locale.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { beginning } from '../../basics/text.js';
import { captionOf } from '../../model/caption.js';
import { listedName, viewerLink, withLines } from '../../model/files.js';
import { targetOf } from '../../model/pending.js';
import { writtenAt } from '../../model/posts.js';
import { fileAddress } from '../../state/file-address.js';
import { destinationOf } from '../../state/later.js';
import { previewKey } from '../../widgets/posts/preview.js';
import { question } from '../../widgets/question.js';
import { toast } from '../../widgets/toast.js';
import { LiveList } from './list.js';
import { SavedPosts } from './saved-posts.js';
import { splitReminder } from './saving.js';
import { findRecurred, sentBefore } from './sent.js';
import { say } from './sentences.js';
import { TimeFields, describeTime, inWords, refusal, seriesOf, textField } from './time-fields.js';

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

/**
 * Returns a checkbox for each attachment, and a function that returns the ticked files.
 * @param {Entry} entry
 */
function fileChoice({ files = [] }) {
  const boxes = files.map(() => element('input', { type: 'checkbox', name: 'file', checked: true }));
  return {
    ticks: files.map((file, index) =>
      element('label', { className: 'tick' }, boxes[index], say('keepFile', { name: nameOf(file) }))),
    kept: () => files.filter((_, index) => boxes[index].checked),
  };
}

/**
 * Returns the whole message: the edited text, a reminder's link, and a line for each file.
 * @type {(entry: Entry, text: string, files: object[]) => string}
 */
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
  question({ ...aboutSent(entry.weekly ? 'sentLastTime' : 'sentBeforeEdit', post), details: [text.node],
    button: say('correct'), send, focusesCancel: true });
}

/** @type {(board: Store, post: Post, sentence: Parameters<typeof say>[0], typed?: string) => void} */
function offerDeletion({ user }, post, sentence, typed = '') {
  const details = typed ? [element('p', { className: 'typed-text', dir: 'auto' }, typed)] : []; // to be copied
  question({ ...aboutSent(sentence, post), details, button: sayCommon('delete'), isDestructive: true,
    focusesCancel: true, send: () => writeOnce('delete', { user, ...targetOf(post) }) });
}

/** @type {(board: Store, entry: Entry, typed: string, when: ReturnType<TimeFields['read']>) => Promise<void>} */
async function remindAgain({ user }, { about }, typed, when) {
  const { at } = await (about
    ? writeOnce('remind', { user, ...targetOf(about), at: when.at, message: typed.trim() || undefined, language })
    : writeOnce('schedule', { user, dst: user, message: typed, language, ...when }));
  toast(say('remindsAt', { time: inWords(at) }));
}

/** @type {(board: Store, entry: Entry) => void} */
function edit(board, entry) {
  const { number, at, dst, weekly: isWeekly, about, files = [] } = entry;
  const text = about ? textField(splitReminder(entry).note, { isNote: true }) : textField(textOf(entry));
  const original = text.input.value;
  const { ticks, kept } = fileChoice(entry);
  const needsNewTime = entry.stopped && at * 1000 <= Date.now(); // else it would stay stopped
  const time = new TimeFields(new Date(at * 1000),
    { repeatsOn: about || files.length ? undefined : board, series: seriesOf(entry), resumes: needsNewTime });
  const send = async () => {
    const typed = text.input.value;
    const [isReworded, dropsFiles] = [typed !== original, kept().length < files.length];
    const when = needsNewTime || time.isChanged ? time.read() : undefined;
    // Only changes are sent. The rest may have been edited on another device.
    const request = writeOnce('reschedule', {
      user: board.user, number, ...when, ...(dropsFiles && { files: kept() }),
      ...((isReworded || dropsFiles) && { message: messageOf(entry, typed, kept()) }),
    });
    const post = await sentBefore(board, entry, request) ?? await findRecurred(board, entry);
    if (!post) return;
    if (dropsFiles) offerDeletion(board, post, 'sentWithFile', typed); // an edit can't remove a post's file
    else if (!when || (isWeekly && isReworded)) offerCorrection(board, entry, post, typed);
    else if (dst !== board.user || files.length) offerDeletion(board, post, 'sentBeforeCancel', typed);
    else if (!isWeekly) await remindAgain(board, entry, typed, when);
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
    const post = await findRecurred(board, entry)
      ?? await sentBefore(board, entry, writeOnce('send_scheduled', { user: board.user, number: entry.number }));
    if (post) question({ ...aboutSent('sentByItself', post), button: sayCommon('close') });
  },
});

/** @type {(board: Store, entry: Entry) => void} */
const cancel = (board, entry) => question({
  title: say('cancelQuestion'),
  help: quoted(entry),
  details: entry.weekly ? [element('p', {}, say('endsWeekly'))] : [],
  button: sayCommon('delete'),
  isDestructive: true,
  send: async () => {
    const request = writeOnce('unschedule', { user: board.user, number: entry.number });
    const post = await sentBefore(board, entry, request) ?? await findRecurred(board, entry);
    if (post) offerDeletion(board, post, 'sentBeforeCancel');
  },
});

/**
 * Returns why an entry's channel takes no post today. The board would say so only at the entry's time.
 * @type {(board: Store, entry: Entry) => 'channelLost' | 'channelArchived' | undefined}
 */
function obstacleOf(board, { channel }) {
  if (!channel) return undefined;
  if (!board.channels.has(channel)) return 'channelLost';
  return board.archived.has(channel) ? 'channelArchived' : undefined;
}

/** @type {(view: LiveList, entry: Entry, preview?: HTMLElement) => (Node | string)[]} */
function draw(view, entry, preview) {
  const { board } = view;
  const { number, dst, reply, at, weekly, stopped, problem, explanation } = entry;
  const [name, isReminder, obstacle] = [destinationOf(entry), dst === board.user, obstacleOf(board, entry)];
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
  const cannotBeSent = obstacle || problem === 'channel_was_deleted' || board.isErased(name);
  const threadButton = reply && !dst && obstacle !== 'channelLost'
    && button('thread', sayCommon('showChain'), () => view.goTo({ name, post: reply, chain: true }));
  return [
    element('h3', {}, isReminder ? say('reminder') : reply && !dst ? say('inThread', { place }) : place),
    element('p', { className: stopped || obstacle ? 'muted' : 'due' },
      stopped && weekly ? say('weeklyStopped') : describeTime(at, seriesOf(entry))),
    element('p', { className: 'delay' }, obstacle && !stopped ? say(obstacle) : entry.delay ?? ''),
    element('p', { className: 'error' },
      explanation ? say(stopped ? 'stopped' : 'skipped', { problem: explanation }) : ''),
    element('p', { id: textId, className: 'waiting-text', dir: 'auto' },
      preview ? splitReminder(entry).note : textOf(entry)),
    preview ?? '',
    element('p', { className: 'waiting-files' }, ...filesOf(entry).map((file) => fileLink(file, board.user))),
    element('p', { className: 'muted' }, entry.keep_waiting ? say('keepsWaiting') : ''),
    element('div', { className: 'later-links' },
      cannotBeSent ? copyButton : button('edit', stopped ? say('resume') : sayCommon('edit'), edit),
      cannotBeSent || (isReminder && !stopped) ? '' : button('send', say('sendNow'), sendNow),
      button('cancel', say('cancel'), cancel),
      threadButton || ''),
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
      const version = JSON.stringify([entry, obstacleOf(board, entry), post && previewKey(post)]);
      return { key: `${entry.number}`, version, draw: () => draw(view, entry, post && view.preview(post)) };
    });
    view.show(rows, rows.length || !board.savedItems ? '' : say('noScheduled'));
  };
  const reminded = () => listed().flatMap(({ about }) => about ?? []);
  const view = new LiveList(posts, 'scheduled-posts', say('scheduledTitle'), show, reminded);
  show();
  await view.refresh();
}
