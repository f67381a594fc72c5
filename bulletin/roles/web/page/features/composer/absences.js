// @ts-check
// Finds the absent people whom a draft mentions.

import { sentenceTable } from '../../basics/sentence-table.js';
import { fold } from '../../basics/text.js';
import { timesCalled } from '../../model/formatting/markup.js';
import { displayName, namesOf } from '../../model/names/directory.js';
import { profileTexts } from '../../model/names/profile-texts.js';
import { isAway } from '../../model/names/profiles.js';
import { findPeople, ignoreFailure } from '../../state/people-requests.js';

const NAMED_MAX = 3;
const TYPING_PAUSE_MS = 500;
/**
 * Matches an at sign and the next five words, which may be a name. Only these parts of a draft are sent to
 * the board, to look people up.
 */
const POSSIBLE_MENTION = /@[^\s@]+(?: [^\s@]+){0,4}/g;

const say = sentenceTable({
  isAway: '{name} is away until {day}.',
  moreAway: ['{number} more person is away.', '{number} more people are away.'],
});

export class Absences {
  #mentions = '';
  #timer = 0;

  /** @param {import('../../state/store.js').Store} board */
  constructor(board) {
    this.board = board;
  }

  /**
   * Returns a sentence for each of the first absent people in a text's mentions, and one for the rest.
   * @param {string} text
   */
  sentencesFor(text) {
    const { user: writer, people, directory } = this.board;
    if (!directory.isComplete) this.#lookUp(text.match(POSSIBLE_MENTION)?.join(' ') ?? '');
    if (!text.includes('@')) return [];
    const folded = fold(text);
    // `timesCalled` compiles a pattern of all names, which is too slow to do for every absent person at each
    // key press. So a cheap search for the name comes first.
    const absent = [...people].filter((user) => user !== writer && isAway(user)
      && namesOf(user).some((name) => folded.includes(`@${fold(name).split(' ')[0]}`))
      && timesCalled(text, user, people));
    const number = absent.length - NAMED_MAX;
    const named = absent.slice(0, NAMED_MAX)
      .map((user) => say('isAway', { name: displayName(user), day: profileTexts(user).away_until }));
    return number > 0 ? [...named, say('moreAway', { number })] : named;
  }

  /**
   * Fetches the mentioned people. They may not be cached if the text was pasted, or is an old draft.
   * @param {string} mentions
   */
  #lookUp(mentions) {
    if (mentions === this.#mentions) return;
    this.#mentions = mentions;
    clearTimeout(this.#timer);
    const ask = () => findPeople(this.board, { mentioned_in: mentions }).catch(ignoreFailure);
    if (mentions) this.#timer = setTimeout(ask, TYPING_PAUSE_MS);
  }
}
