// @ts-check
// Asks the servers whether the contact rule allows the open conversation, and explains it if not.
// Only a board that restricts private messages, or a conversation with a guest, loads this.

import { ignoreRefusal, insist, read, write } from '../../api/ask.js';
import { element } from '../../basics/dom.js';
import { sentenceTable } from '../../basics/sentence-table.js';
import { spread } from '../../basics/spread.js';
import { loadNames } from '../../model/names/directory.js';
import { involvesGuest } from '../../model/names/guests.js';
import { question } from '../../widgets/question.js';
import { rosterTitle } from '../../widgets/space-buttons.js';
import { frozenGroupNotice } from './frozen-group.js';

const say = sentenceTable({
  classmates: 'On this board, pupils write privately only to teachers and classmates.',
  teachers: 'On this board, pupils write privately only to teachers.',
  channel: 'This channel is read-only until a teacher is in it and has approved it.',
  guest: 'A guest exchanges private messages only with administrators and the people in their channels.',
  approve: 'Approve',
  approveTitle: 'Approve {name}?',
  approveHelp: 'Its members can then write to each other here, as long as a teacher is among them. ' +
    'A space with a teacher on its staff also counts as a class.',
});

/** These events may change a roster, an approval, or who is a teacher. */
const RELEVANT_EVENTS = ['account', 'board', 'channel', 'people', 'loaded'];

export class ContactNotice {
  #name = '';
  /** @type {string | undefined} */
  #rule;
  #requests = 0;
  /** @type {HTMLElement | undefined} */
  #notice;

  /**
   * @param {import('../../state/store.js').Store} board
   * @param {() => void} changed
   * @param {import('./frozen-group.js').OpenWith} openWith
   */
  constructor(board, changed, openWith) {
    this.openWith = openWith;
    this.board = board;
    this.changed = changed;
    const checkSoon = spread(() => this.#check(), () => board.online);
    board.onChange(({ event }) => RELEVANT_EVENTS.includes(event) && checkSoon());
  }

  /** @param {string} name The open conversation. Returns the explanation if it is known to be read-only. */
  of(name) {
    const rule = this.board.settings.contato;
    if (name !== this.#name || rule !== this.#rule) {
      [this.#name, this.#rule, this.#notice] = [name, rule, undefined];
      this.#check();
    }
    return this.#notice;
  }

  async #check() {
    const [name, request] = [this.#name, ++this.#requests];
    if (!name || !(this.board.restrictsContact || involvesGuest(this.board, name))) return;
    const isCurrent = () => request === this.#requests;
    const place = name[0] === '#' ? { channel: name.slice(1) } : { with: name.slice(1) };
    const ask = () => read('check_contact', place);
    const verdict = await insist(ask, isCurrent).catch(ignoreRefusal);
    if (verdict?.allowed === false) await loadNames(this.board.groups.get(name.slice(1)) ?? []);
    if (!isCurrent()) return;
    const notice = verdict?.allowed === false ? this.#explain(name, verdict.may_approve) : undefined;
    if (notice?.textContent === this.#notice?.textContent) return;
    this.#notice = notice;
    this.changed();
  }

  /** @type {(name: string, mayApprove: boolean) => HTMLElement} */
  #explain = (name, mayApprove) => {
    if (this.board.isGroup(name)) {
      const content = frozenGroupNotice(this.board, name.slice(1), this.openWith);
      return element('span', { id: 'contact-notice' }, ...content);
    }
    const rule = !this.board.restrictsContact ? 'guest' : this.#rule === 'colegas' ? 'classmates' : 'teachers';
    const sentence = say(name[0] === '@' ? rule : 'channel');
    const onclick = () => this.#askToApprove(name.slice(1));
    const approve = element('button', { type: 'button', id: 'approve', onclick }, say('approve'));
    return element('span', { id: 'contact-notice' }, sentence, ...(mayApprove ? [' ', approve] : []));
  };

  /** @param {string} channel */
  #askToApprove(channel) {
    const send = async () => {
      await write('set', { user: this.board.user, channel, setting: 'aprovado', value: true });
      this.#check();
    };
    const title = say('approveTitle', { name: rosterTitle(this.board, channel) });
    question({ title, help: say('approveHelp'), button: say('approve'), send, focusesCancel: true });
  }
}
