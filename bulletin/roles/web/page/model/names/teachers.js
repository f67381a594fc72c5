// @ts-check
// Decides who is shown as a teacher. Unlike a post's field `teacher`, profiles follow a change of the role.

import { sentenceTable } from '../../basics/sentence-table.js';

/** @typedef {{settings: AccountSettings, profiles: Map<string, Profile>}} Source */

/** @type {Source | undefined} */
let board;

/** @param {Source} store */
export function findTeachersIn(store) {
  board = store;
}

export const hasTeachers = (purpose = board?.settings.finalidade) =>
  purpose === 'escola' || purpose === 'universidade';

export const isTeam = () => board?.settings.finalidade === 'equipe';

/** Whether spaces are classes, which need a teacher. A contact rule makes them so, whatever the purpose. */
export const hasClasses = () => hasTeachers() || (board?.settings.contato ?? 'todos') !== 'todos';

/**
 * Like `sentenceTable`, with other wordings for a team's board.
 * @template {string} Key
 * @param {Record<Key, string>} english
 * @param {Record<NoInfer<Key>, string>} portuguese
 * @param {Partial<Record<NoInfer<Key>, string>>} englishForTeams
 * @param {Partial<Record<NoInfer<Key>, string>>} portugueseForTeams
 * @returns {(key: Key, values?: Record<string, string | number>) => string}
 */
export function teamSentenceTable(english, portuguese, englishForTeams, portugueseForTeams) {
  const forOthers = sentenceTable(english, portuguese);
  const forTeams = /** @type {typeof forOthers} */ (
    sentenceTable({ ...english, ...englishForTeams }, { ...portuguese, ...portugueseForTeams }));
  return (key, values) => (isTeam() ? forTeams : forOthers)(key, values);
}

/**
 * Like `teamSentenceTable`, with other wordings for a board whose spaces are classes, even if it is a team's.
 * @template {string} Key
 * @param {Record<Key, string>} english
 * @param {Record<NoInfer<Key>, string>} portuguese
 * @param {Partial<Record<NoInfer<Key>, string>>} englishForClasses
 * @param {Partial<Record<NoInfer<Key>, string>>} portugueseForClasses
 * @param {Partial<Record<NoInfer<Key>, string>>} englishForTeams
 * @param {Partial<Record<NoInfer<Key>, string>>} portugueseForTeams
 * @returns {(key: Key, values?: Record<string, string | number>) => string}
 */
export function spaceSentenceTable(
  english, portuguese, englishForClasses, portugueseForClasses, englishForTeams = {}, portugueseForTeams = {},
) {
  const forSpaces = teamSentenceTable(english, portuguese, englishForTeams, portugueseForTeams);
  const forClasses = /** @type {typeof forSpaces} */ (
    sentenceTable({ ...english, ...englishForClasses }, { ...portuguese, ...portugueseForClasses }));
  return (key, values) => (hasClasses() ? forClasses : forSpaces)(key, values);
}

/** @param {Replies.Profile} [person] */
export const isTeacher = (person) => hasTeachers() && Boolean(person?.may_invite && !person.owner);

/** @param {Post} post */
export const isByTeacher = ({ src, user, bot, imported, anonymous }) =>
  !bot && !imported && !anonymous && isTeacher(board?.profiles.get(src ?? user));
