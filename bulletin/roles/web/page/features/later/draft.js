// @ts-check
// The dialogs that turn a draft into a scheduled post, or a typed `/remind …` into a reminder.
// The draft stays until the board has it.

import { writeOnce } from '../../api/write-once.js';
import { element, find } from '../../basics/dom.js';
import { language } from '../../basics/locale.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { withLines } from '../../model/files.js';
import { keepingTypedMention } from '../../model/formatting/mention.js';
import { usualTimes } from '../../model/local-time.js';
import { parsePlace } from '../../model/places.js';
import { BLANK, isSame, toEntry } from '../../state/writing/draft.js';
import { question } from '../../widgets/question.js';
import { toast } from '../../widgets/toast.js';
import { say } from './sentences.js';
import { TimeFields, inWords, refusal, textField } from './time-fields.js';

/**
 * @typedef {object} Source
 * @property {import('../../state/store.js').Store} board
 * @property {import('../../state/writing/drafts.js').Drafts} drafts
 * @property {string} place
 * @property {Post} [root] The first post of the thread in which the draft was written.
 * @property {() => void} cleared Called when the draft has become empty.
 */

/**
 * Removes what the board has now from the draft, unless the user has changed it meanwhile.
 * @param {Source} source
 * @param {import('../../state/writing/draft.js').Draft} sent
 * @param {Partial<import('../../state/writing/draft.js').Draft>} blank
 */
function clear({ drafts, place, cleared }, sent, blank) {
  if (drafts.isLeft(place)) drafts.open(place); // a phone hid the page during the request
  if (!isSame(drafts.get(place), sent)) return;
  drafts.update(place, blank);
  cleared();
}

/** @param {Source} source */
export function askToSchedule(source) {
  const { board, board: { user }, drafts, place, root } = source;
  const [{ name }, { uploads }] = [parsePlace(place), drafts.fileServices];
  const time = new TimeFields(usualTimes().tomorrow, { repeatsOn: drafts.get(place).files.length ? undefined : board });
  const send = async () => {
    const when = time.read();
    const draft = drafts.get(place);
    await Promise.allSettled(draft.files.map(({ upload }) => uploads.all.get(upload?.key ?? '')?.done));
    if (!time.node.isConnected) return; // the user has closed the dialog during an upload
    if (!draft.files.every((file) => file.uploadFor(draft)?.about.id)) throw refusal('filesNotReady');
    const { text, reply, files = [], uploads: keys = [], isAnonymous } = toEntry(draft, { place, user });
    // A board at level 26 refuses `keep_waiting` in a scheduled post. That refusal is right if the user chose
    // to keep the question waiting. But for the question's own author, waiting is only the default, so the
    // field is left out.
    const mayAsk = board.supports('LATER_KEEPS_WAITING') || !(root && board.isOwn(root));
    const message = withLines(root && !draft.answered ? keepingTypedMention(text, root, user) : text, files);
    const { at } = await writeOnce('schedule', {
      user, [name[0] === '#' ? 'channel' : 'dst']: name.slice(1), message, reply, language, ...when,
      ...(files.length && { files }), anonymous: isAnonymous,
      ...(draft.outcome === 'waiting' && mayAsk && { keep_waiting: true }),
    });
    for (const key of keys) uploads.forget(key);
    clear(source, draft, BLANK);
    toast(say('scheduledFor', { time: inWords(at) }));
  };
  question({ title: sayCommon('sendLater'), help: say('scheduleHelp', { place: board.shown(name) }),
    details: [time.node], button: say('schedule'), send });
}

/**
 * No time is taken from the text: a wrong guess would be a missed reminder.
 * @param {Source} source
 * @param {() => void} postAsText
 */
export function askAboutRemindCommand(source, postAsText) {
  const { board, board: { user }, drafts, place } = source;
  if (!board.proven) return askToPostAsText(say('needsPassword'), postAsText);
  const draft = drafts.get(place);
  const typed = `${draft.title}\n${draft.text}`.trim();
  const text = textField(typed.replace(/^\S+\s*(me\s+)?(to\s+)?/i, ''));
  const time = new TimeFields(undefined, { repeatsOn: board });
  const send = async () => {
    const [message, when] = [text.input.value, time.read()];
    if (!message.trim()) throw refusal('noText');
    const { at } = await writeOnce('schedule', { user, dst: user, message, language, ...when });
    clear(source, draft, { title: '', text: '' });
    toast(say('remindsAt', { time: inWords(at) }));
  };
  const asText = element('button',
    { type: 'button', id: 'post-as-text', className: 'plain', onclick: () => closeAnd(postAsText) },
    say('postAsText'));
  question({ title: sayCommon('remind'), help: say('remindHelp'), details: [text.node, time.node, asText],
    button: sayCommon('remind'), send });
}

/**
 * Explains that only the terminal's chat has the command `/later`, and offers to post the draft as text.
 * @type {(source: Source, postAsText: () => void) => void}
 */
export const askAboutLaterCommand = ({ board }, postAsText) =>
  askToPostAsText(`${say('noLaterCommand')} ${board.proven ? say('useClock') : ''}`, postAsText);

/** @type {(help: string, postAsText: () => void) => void} */
const askToPostAsText = (help, postAsText) => question({
  title: say('textQuestion'), help, button: say('postAsText'), send: () => closeAnd(postAsText), focusesCancel: true,
});

/** @param {() => void} proceed It may ask a question of its own, in the same dialog. */
function closeAnd(proceed) {
  /** @type {HTMLDialogElement} */ (find('question')).close();
  proceed();
}
