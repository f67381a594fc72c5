// @ts-check
// Puts into words which mentions of a post have reached nobody.

import { timesCalled } from '../../model/formatting/markup.js';
import { displayName, namesOf } from '../../model/names/directory.js';
import { say } from '../inbox/sentences.js';

const LISTED = 5;

/** @param {string[]} names */
const listed = (names) => names.slice(0, LISTED).join(', ') + (names.length > LISTED ? ', …' : '');

/**
 * Returns the sentences for a post in a channel.
 * @param {Replies.MentionReport} report
 */
export function missedInChannel({ unknown, unreachable, all_denied: isAllDenied, empty_handles: empty = [] }) {
  return [
    ...(unknown.length ? [say('unknown', { names: listed(unknown.map((word) => `@${word}`)) })] : []),
    ...(unreachable.length ? [say('unreachable', { names: listed(unreachable.map(displayName)) })] : []),
    ...empty.slice(0, LISTED).map((handle) => say('emptyHandles', { names: `@${handle}` })),
    ...(isAllDenied ? [say('allDenied')] : []),
  ];
}

/**
 * Returns the sentences for a private message, in which a mention of a third person notifies nobody.
 * @param {string} text
 * @param {string[]} participants
 * @param {Set<string>} people
 */
export function missedInPrivate(text, participants, people) {
  const lower = text.toLowerCase();
  const candidates = [...people].filter((user) => !participants.includes(user) && namesOf(user).some((name) => lower.includes(`@${name.toLowerCase()}`)));
  const outsiders = candidates.filter((user) => timesCalled(text, user, people));
  return outsiders.length ? [say('outsiders', { names: listed(outsiders.map(displayName)) })] : [];
}
