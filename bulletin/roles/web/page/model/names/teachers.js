// @ts-check
// Decides who is shown as a teacher. Unlike a post's field `teacher`, profiles follow a change of the role.

import { sentenceTable } from '../../basics/sentence-table.js';

/** @import { Sentence, Values } from '../../basics/sentence-table.js' */
/** @typedef {{settings: AccountSettings, profiles: Map<string, Profile>, spaces: Map<string, string>}} Source */

/** @type {Source | undefined} */
let board;

/** @param {Source} store */
export function findTeachersIn(store) {
  board = store;
}

export const hasTeachers = (purpose = board?.settings.finalidade) =>
  purpose === 'escola' || purpose === 'universidade';

export const isTeam = () => board?.settings.finalidade === 'equipe';

/** Whether a channel's threads are plain discussions. In a space, they are questions that wait for its staff. */
export const isAmongColleagues = (channel = '') => isTeam() && !board?.spaces.has(channel);

/** Whether spaces are classes, which need a teacher. A contact rule makes them so, whatever the purpose. */
export const hasClasses = () => hasTeachers() || (board?.settings.contato ?? 'todos') !== 'todos';

/**
 * Like `sentenceTable`, with other wordings for a team's board.
 * @template {string} Key
 * @param {Record<Key, Sentence>} table
 * @param {Partial<Record<NoInfer<Key>, Sentence>>} forTeams
 * @returns {(key: Key, values?: Values) => string}
 */
export function teamSentenceTable(table, forTeams) {
  const [sayToOthers, sayToTeams] = [sentenceTable(table), sentenceTable({ ...table, ...forTeams })];
  return (key, values) => (isTeam() ? sayToTeams : sayToOthers)(key, values);
}

/**
 * Like `teamSentenceTable`, with other wordings for a board whose spaces are classes, even if it is a team's.
 * @template {string} Key
 * @param {Record<Key, Sentence>} table
 * @param {Partial<Record<NoInfer<Key>, Sentence>>} forClasses
 * @param {Partial<Record<NoInfer<Key>, Sentence>>} forTeams
 * @returns {(key: Key, values?: Values) => string}
 */
export function spaceSentenceTable(table, forClasses, forTeams = {}) {
  const sayOfSpaces = teamSentenceTable(table, forTeams);
  const sayOfClasses = sentenceTable({ ...table, ...forClasses });
  return (key, values) => (hasClasses() ? sayOfClasses : sayOfSpaces)(key, values);
}

/** @param {Replies.Profile} [person] */
export const isTeacher = (person) => hasTeachers() && Boolean(person?.may_invite && !person.owner);

/** @param {string} user */
export const profileOf = (user) => board?.profiles.get(user);

/** @param {string} user */
export const isGuest = (user) => Boolean(profileOf(user)?.guest);

/** @param {Post} post Returns the profile of the person who wrote it here, under their own name. */
export const authorOf = ({ src, user, bot, imported, anonymous }) =>
  (bot || imported || anonymous ? undefined : board?.profiles.get(src ?? user));

/** @param {Post} post */
export const isByTeacher = (post) => isTeacher(authorOf(post));
