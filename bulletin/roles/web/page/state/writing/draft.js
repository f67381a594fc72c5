// @ts-check
// The record of a draft, and the pure functions that merge drafts and turn them into posts.

import { joined } from '../../basics/storage.js';
import { withMention } from '../../model/formatting/mention.js';
import { parsePlace } from '../../model/places.js';
import { place as numberOf } from '../../model/posts.js';

/** From the widest to the narrowest. */
export const AUDIENCES = /** @type {const} */ (['named', 'anonymous', 'staff']);

/**
 * @typedef {typeof AUDIENCES[number]} Audience
 * @typedef {'' | 'solved' | 'waiting'} Outcome The state that a reply gives its question, if any.
 * @typedef {import('./draft-file.js').DraftFile} DraftFile
 *
 * @typedef {object} Draft Everything that decides what is sent, and to whom.
 * @property {string} title Only a question has one.
 * @property {string} text
 * @property {Audience} audience
 * @property {Post} [answered] The post that the user chose to reply to.
 * @property {Outcome} outcome
 * @property {DraftFile[]} files
 * @property {boolean} sendsOriginals Whether photos keep their size and metadata.
 *
 * @typedef {object} Staff Where a question for the staff goes.
 * @property {string} conversation
 * @property {string} course It precedes the title, since one conversation can serve several classes.
 */

/** @type {Readonly<Draft>} */
export const BLANK = {
  title: '', text: '', audience: 'named', answered: undefined, outcome: '', files: [], sendsOriginals: false,
};

/** @param {Draft} draft */
export const hasText = ({ title, text }) => Boolean(title || text);

/** @param {Draft} draft */
export const hasContent = (draft) => hasText(draft) || draft.files.length > 0;

/** @param {string[]} audiences Unknown ones are ignored. */
export const narrowest = (...audiences) =>
  AUDIENCES.filter((each) => audiences.includes(each)).at(-1) ?? 'named';

/**
 * Returns a post without its content. That is enough to reply to it, and to load it again.
 * @param {Post} post
 */
export const referenceTo = ({ type, channel, seq, clock, responde, thread, user, src, dst, anonymous, bot }) =>
  /** @type {Post} */ ({ type, channel, seq, clock, responde, thread, user, src, dst, anonymous, bot, message: '' });

/**
 * Joins two drafts of one place. No text or attachment is lost, and none gets a wider audience.
 * @param {Draft} earlier
 * @param {Draft} later
 * @returns {Draft}
 */
export const merge = (earlier, later) => ({
  title: later.title || earlier.title,
  text: joined(later.title && earlier.title, earlier.text, later.text), // a second title becomes text
  audience: narrowest(earlier.audience, later.audience),
  answered: earlier.answered ?? later.answered,
  outcome: [earlier.outcome, later.outcome].includes('waiting') ? 'waiting' : '', // resolving takes a new tap
  files: [...earlier.files, ...later.files],
  sendsOriginals: [earlier, later].some(({ files }) => files.length)
    && [earlier, later].every(({ files, sendsOriginals }) => sendsOriginals || !files.length),
});

/**
 * Whether two drafts would give the same post.
 * @param {Draft} first
 * @param {Draft} second
 */
export function isSame(first, second) {
  const [one, other] = [first, second].map(({ answered, files, ...rest }) =>
    JSON.stringify([{ ...BLANK, ...rest }, answered?.clock, files.map(({ key }) => key)]));
  return one === other;
}

/**
 * Whether a draft is written in the form for questions. That can outlast a channel's threads, because only
 * the form shows a title and offers the audiences.
 * @param {Draft} draft
 * @param {string} place
 * @param {boolean} isThreaded
 */
export const isQuestion = ({ title, audience, answered }, place, isThreaded) => !parsePlace(place).root
  && (isThreaded || title !== '' || audience === 'staff' || (audience === 'anonymous' && !answered));

/**
 * Returns the outbox entry for a draft whose attachments are ready. Failed attachments are left out.
 * @param {Draft} draft
 * @param {{place: string, user: string, staff?: Staff}} context
 * @returns {import('./outbox.js').NewPost}
 */
export function toEntry(draft, { place, user, staff }) {
  const { title, text, audience, answered, outcome } = draft;
  const { name, root } = parsePlace(place);
  const uploads = draft.files.flatMap((file) => {
    const [upload, descricao] = [file.uploadFor(draft), file.description || undefined];
    return upload ? { ...upload, about: { ...upload.about, descricao } } : [];
  });
  const entry = {
    to: name,
    text: title ? `${title.trim()}\n\n${text}`.replace(/\n\s*$/, '') : text,
    isAnonymous: audience === 'anonymous',
    ...(uploads.length && {
      files: uploads.map(({ about }) => about),
      uploads: uploads.map(({ key }) => key),
    }),
  };
  if (audience === 'staff') {
    if (!staff) throw new TypeError('A question for the staff needs their conversation.');
    return { ...entry, to: staff.conversation, text: `${staff.course}: ${entry.text}` };
  }
  if (title) return entry;
  // The root's author isn't mentioned, or every reply would notify them, even after they stopped following.
  const reply = answered ? numberOf(answered) : root;
  return { ...entry, text: withMention(text, answered, user), reply, chain: root,
    ...(outcome && { outcome }) };
}
