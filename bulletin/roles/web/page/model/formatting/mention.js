// @ts-check
// A reply begins with a mention of the post's author, for clients that don't show replies. The page adds it, and hides it again.

import { hasUnknownUsers, knownUsers, namesOf } from '../names/directory.js';
import { LIST_MARK } from './indentation.js';

/** What has a meaning only at the start of a line: a quote, a block comment, a list item, a table, or indentation. */
const LINE_START = new RegExp(`^(?:\\s|> |/\\*|${LIST_MARK}|.*[|\\t][^|\\t\\n]*\\n)`);

const NO_BREAK_SPACE = '\u00a0';

/** @type {(lowerCase: string, name: string) => boolean} 'john' doesn't begin with the name 'jo'. */
const beginsWithName = (lowerCase, name) =>
  lowerCase.startsWith(name.toLowerCase()) && !/^[\p{L}\p{N}]/u.test(lowerCase.slice(name.length));

/**
 * Returns whether a text begins with a mention of somebody else whose name is longer than `name`, as '@ana maria' does for 'ana'.
 * @param {string} text
 * @param {string} name
 * @param {string} author The user who has that name.
 * @param {string[]} users The users whom the text may mention.
 */
function beginsWithLongerName(text, name, author, users = knownUsers()) {
  const typed = text.slice(1, 100).toLowerCase();
  const isLonger = (/** @type {string} */ other) =>
    other.length > name.length && beginsWithName(typed, other);
  return users.some((user) => user !== author && namesOf(user).some(isLonger));
}

/**
 * Splits a reply's text into the leading mention of `author`, if it has one, and the rest.
 * @param {string} text
 * @param {string | undefined} author
 * @param {Pick<Post, 'mencoes' | 'mencao_resposta'>} [post] The reply, if it came from the board.
 * @returns {[string, string]}
 */
export function splitMention(text, author, post) {
  const { mencoes: mentions, mencao_resposta: hidden } = post ?? {};
  if (hidden?.includes(NO_BREAK_SPACE)) return ['', text]; // the author has typed it
  if (hidden && text.startsWith(hidden)) return [hidden, text.slice(hidden.length)];
  // Unsent posts, and old ones that store no such mention, get the rule of reply_mention.py here.
  if (!author || (mentions?.length && !mentions.includes(author))) return ['', text];
  const names = namesOf(author).sort((a, b) => b.length - a.length);
  const name = names.find((each) => text.startsWith(`@${each} `) || text.startsWith(`@${each}\n`));
  const end = name === undefined || beginsWithLongerName(text, name, author, mentions) ? 0 : name.length + 2;
  return [text.slice(0, end), text.slice(end)];
}

/**
 * Returns a reply's text without its leading mention, when the post that it replies to is not at hand.
 * @param {string} text
 * @param {Pick<Post, 'mencao_resposta'>} [post] The reply, if it came from the board.
 */
export function withoutMention(text, post) {
  const [hidden, shown] = splitMention(text, undefined, post);
  if (hidden) return shown;
  const rests = text[0] === '@' ? knownUsers().map((user) => splitMention(text, user)[1]) : [];
  return rests.reduce((shortest, rest) => (rest.length < shortest.length ? rest : shortest), text);
}

/**
 * Returns whether a post names a user, other than in the mention that a reply begins with.
 * @param {Post} post
 * @param {string} user
 */
export function namesUser({ message, mencoes: mentions = [], mencao_resposta: hidden = '' }, user) {
  if (!mentions.includes(user)) return false;
  const names = namesOf(user);
  if (hidden.includes(NO_BREAK_SPACE) || !names.includes(hidden.slice(1, -1))) return true;
  const [, ...afterAtSigns] = message.slice(hidden.length).toLowerCase().split('@');
  return afterAtSigns.some((text) => names.some((name) => beginsWithName(text, name)));
}

/**
 * Returns the text to send as a reply. A private conversation, and a reply to oneself or to a webhook, need no mention.
 * If the user has typed that mention, a no-break space after it keeps the page from hiding it.
 * The mention gets a line of its own if it would merge with the text, or change its formatting.
 * @param {string} text
 * @param {Post | undefined} answered
 * @param {string} me
 */
export function withMention(text, answered, me) {
  if (answered?.type !== 'channel' || !answered.user || answered.user === me || answered.bot) return text;
  if (answered.anonymous) return text;
  const { user } = answered;
  // The name of a removed user called 'todos' would mention everybody.
  if (!namesOf(user).includes(user)) return text;
  const end = splitMention(text.replace(NO_BREAK_SPACE, ' '), user)[0].length - 1;
  if (end > 0) return text.slice(0, end) + NO_BREAK_SPACE + text.slice(text[end] === '\n' ? end : end + 1);
  const joined = `@${user} ${text}`;
  const mayMerge = hasUnknownUsers() || splitMention(joined, user)[1] !== text;
  return LINE_START.test(text) || mayMerge ? `@${user}\n${text}` : joined;
}

/**
 * Returns the text to send as a plain reply in a thread. It gains no mention, but a typed one stays visible.
 * @type {(text: string, root: Post, me: string) => string}
 */
export const keepingTypedMention = (text, root, me) =>
  (splitMention(text, root.user)[0] ? withMention(text, root, me) : text);
