// @ts-check
// The board's problems, each with what to do about it.

import { Unavailable, read, write } from '../../../api/ask.js';
import { element } from '../../../basics/dom.js';
import { ignoreFailure } from '../../../state/people-requests.js';
import { question } from '../../../widgets/question.js';
import { say } from './sentences.js';

/** @typedef {Operations['warnings']['reply']['warnings'][number]} Warning */

/** For each code, the command with which its sentence ends. */
const COMMANDS = {
  server_silent: 'bulletin doctor',
  disk_space: '',
  disk_full: '',
  date_jump: '',
  date_unconfirmed: '',
  mail_failing: 'bulletin mail',
  mail_held: 'bulletin mail on',
  mail_overrun: 'bulletin mail',
  backup_failed: '',
  backup_overdue: 'bulletin backup --unschedule',
  certificate_expiring: '',
  unknown: 'bulletin doctor',
};

/**
 * @param {string} code
 * @returns {code is keyof typeof COMMANDS}
 */
const isKnown = (code) => code in COMMANDS;

/** @returns {Promise<Warning[] | undefined>} Undefined if the board cannot tell. */
async function readWarnings() {
  try {
    return (await read('warnings')).warnings;
  } catch (error) {
    // A server that a full disk keeps from starting refuses even this request.
    const isFull = error instanceof Unavailable && error.code === 'disco_cheio';
    return isFull ? [{ code: 'disk_full', servers: [] }] : void ignoreFailure(error);
  }
}

export class Warnings {
  #list = element('div', { role: 'status' });
  #shown = '';
  node = element('section', { id: 'home-warnings', hidden: true, 'aria-label': say('warnings') },
    element('h2', {}, say('warnings')), this.#list);

  /**
   * @param {{user: string}} board
   * @param {() => unknown} refresh
   */
  constructor(board, refresh) {
    this.board = board;
    this.refresh = refresh;
  }

  async load() {
    const warnings = await readWarnings();
    if (!warnings || JSON.stringify(warnings) === this.#shown) return; // new rows would be read out again
    this.#shown = JSON.stringify(warnings);
    this.node.hidden = !warnings.length;
    this.#list.replaceChildren(...warnings.map((warning) => this.#row(warning)));
  }

  /** @param {Warning} warning */
  #row({ code, servers }) {
    const key = isKnown(code) ? code : 'unknown';
    const row = element('p', { 'data-code': code }, say(key, { servers: servers.join(', ') }), ' ');
    if (COMMANDS[key]) row.append(element('code', {}, COMMANDS[key]));
    if (key === 'date_unconfirmed') {
      row.append(element('button', { type: 'button', onclick: () => this.#askDate() }, say('confirmDate')));
    }
    return row;
  }

  /** The field is empty and has no date picker, because a laptop's browser shares the board's clock. */
  #askDate() {
    const pattern = String.raw`\s*2\d{3}-(0[1-9]|1[0-2])-(0[1-9]|[12]\d|3[01])\s*`;
    const date = element('input', { required: true, title: say('today'), pattern, autocomplete: 'off' });
    const send = async () => {
      const noon = Date.parse(`${date.value.trim()}T12:00`) / 1000;
      await write('set', { user: this.board.user, setting: 'data_confirmada', value: noon });
      await this.refresh();
    };
    const details = [element('label', {}, say('today'), date)];
    question({ title: say('confirmDate'), help: say('dateHelp'), details, button: say('confirmDate'), send });
    date.focus();
  }
}
