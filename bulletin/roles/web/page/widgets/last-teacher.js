// @ts-check
// The warning before a change that leaves a class without a teacher.

import { element } from '../basics/dom.js';
import { sentenceTable } from '../basics/sentence-table.js';
import { ignoreFailure } from '../state/people-requests.js';
import { fetchSpaces, titleOf } from '../state/space-requests.js';

const say = sentenceTable({
  lost: 'This leaves no teacher in: {titles}.',
  returns: 'This class has no teacher.',
  unapproved: 'These older classes move to “Pupils’ spaces” and need a new approval: {titles}.',
  effect: 'If private messages are restricted, such a class becomes read-only.',
  onBoard: 'Use “Assign a teacher” under “Administration › Classes”, preferably first.',
  afterwards: 'An administrator can assign a teacher under “Administration › Classes”.',
  inClass: 'Make another teacher an owner first, or ask an administrator to assign one.',
});

/** @param {string} text */
const caution = (text) => [element('p', { id: 'last-teacher', className: 'caution' }, text)];

/**
 * Returns the warning for a question's details, or an empty list.
 * A failed request gives no warning either, because it must not prevent an urgent removal.
 * @param {string} user
 * @param {string[]} leaving The people who stop being teachers.
 * @param {string} [space] If given, they only leave this space's staff.
 * @param {boolean} [keepsApprovals] Whether the classes that they created stay approved.
 * @returns {Promise<HTMLElement[]>}
 */
export async function lastTeacherWarning(user, leaving, space, keepsApprovals = Boolean(space)) {
  if (!leaving.length) return [];
  const selection = { depending_on: leaving, ...(space ? { names: [space] } : { all: true }) };
  const classes = (await fetchSpaces(user, selection).catch(ignoreFailure)) ?? [];
  const lost = classes.filter(({ teachers = [] }) => teachers.every((name) => leaving.includes(name)));
  // A class that keeps a teacher is listed for its approval, also if a leaver's bot created it.
  const unapproved = keepsApprovals ? [] : classes.filter((each) =>
    !lost.includes(each) || (each.approval === 'creator' && leaving.includes(each.creator ?? '')));
  if (!lost.length && !unapproved.length) return [];
  /** @type {(key: 'lost' | 'unapproved', spaces: Replies.Space[]) => string[]} */
  const naming = (key, spaces) =>
    (spaces.length ? [say(key, { titles: spaces.map(titleOf).join(', ') })] : []);
  const lines = [
    ...naming('lost', lost),
    ...naming('unapproved', unapproved),
    `${say('effect')} ${say(space ? 'inClass' : 'onBoard')}`,
  ];
  return caution(lines.join('\n\n'));
}

/** Returns the warning before a class without a teacher is reopened or restored. */
export const noTeacherWarning = () => caution(`${say('returns')} ${say('effect')} ${say('afterwards')}`);
