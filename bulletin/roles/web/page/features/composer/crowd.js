// @ts-check
// On a team's board, asks before a post mentions everybody in a large channel.

import { write } from '../../api/ask.js';
import { timesCalled } from '../../model/formatting/markup.js';
import { isTeam } from '../../model/names/teachers.js';
import { ignoreFailure } from '../../state/people-requests.js';
import { question } from '../../widgets/question.js';
import { say } from './sentences.js';

const UNASKED_PEOPLE_MAX = 20;
const PATIENCE = 2000; // ms after which a post is sent without a count
const COUNT_LIFETIME = 60_000;

export class CrowdCheck {
  /** @type {{name: string, time: number, count: Promise<number>} | undefined} The latest request. */
  #asked;

  /** @param {import('../../state/store.js').Store} board */
  constructor(board) {
    this.board = board;
  }

  /**
   * Returns how many people a text's `@all` reaches, which is 0 if the board doesn't say so in time.
   * Returns null if the text needs no question anyway. Call it while the user types, so that sending needn't wait.
   * @param {string} name A conversation.
   * @param {string} text
   */
  count(name, text) {
    const { board } = this;
    const channel = name.slice(1);
    const isSmallBoard = board.directory.isComplete && board.people.size <= UNASKED_PEOPLE_MAX + 1;
    const mayAsk = isTeam() && name[0] === '#' && !board.announcements.has(channel) && !isSmallBoard;
    if (!mayAsk || board.isOffline || !timesCalled(text, '', board.people, true)) {
      this.#asked = undefined;
      return null;
    }
    if (this.#asked?.name !== name || Date.now() - this.#asked.time > COUNT_LIFETIME) {
      const count = write('check_mentions', { user: board.user, channel, text }).catch(ignoreFailure)
        .then((report) => report?.all_count ?? 0);
      this.#asked = { name, time: Date.now(), count };
    }
    /** @type {Promise<number>} */
    const timeout = new Promise((resolve) => setTimeout(resolve, PATIENCE, 0));
    return Promise.race([this.#asked.count, timeout]);
  }

  /**
   * Returns a warning if a text mentions too many people, or else ''. This is for dialogs, which can't open
   * the question of `confirm` on top of themselves.
   * @param {string} name
   * @param {string} text
   */
  async warning(name, text) {
    const count = (await this.count(name, text)) ?? 0;
    return count > UNASKED_PEOPLE_MAX ? say('crowdWarning', { count }) : '';
  }

  /**
   * Calls `proceed`. If a post would reach too many people, the user must agree first.
   * @param {string} name
   * @param {number} count
   * @param {() => void} proceed
   */
  confirm(name, count, proceed) {
    if (count <= UNASKED_PEOPLE_MAX) return proceed();
    question({
      title: say('crowdQuestion', { count }),
      help: say('crowdHelp', { name: this.board.shown(name) }),
      button: say('crowdSend'),
      focusesCancel: true, // a second Enter must not answer it
      send: () => {
        /** @type {HTMLDialogElement} */ (document.getElementById('question')).close(); // another question may follow
        proceed();
      },
    });
  }
}
