// @ts-check
// A reply begins with a mention of the post's author, for clients that don't show replies. The page adds it, and hides it again.

import { knownUsers, namesOf } from '../names/directory.js';

/**
 * Splits a reply's text into the leading mention of `author`, if it has one, and the rest.
 * @param {string} text
 * @param {string | undefined} author
 * @returns {[string, string]}
 */
export function splitMention(text, author) {
  const mentions = author ? namesOf(author).map((name) => `@${name} `).sort((a, b) => b.length - a.length) : [];
  const mention = mentions.find((each) => text.startsWith(each)) ?? '';
  return [mention, text.slice(mention.length)];
}

/**
 * Returns a reply's text without its leading mention, when the post that it replies to is not at hand.
 * @param {string} text
 */
export function withoutMention(text) {
  const rests = text[0] === '@' ? knownUsers().map((user) => splitMention(text, user)[1]) : [];
  return rests.reduce((shortest, rest) => (rest.length < shortest.length ? rest : shortest), text);
}

/**
 * Returns the text to send as a reply. A private conversation and a reply to oneself need no mention.
 * @param {string} text
 * @param {Post | undefined} answered
 * @param {string} me
 */
export function withMention(text, answered, me) {
  if (answered?.type !== 'channel' || !answered.user || answered.user === me || splitMention(text, answered.user)[0]) return text;
  return `@${answered.user} ${text}`;
}
