// @ts-check
// The composer's options in the user's own thread: a note on anonymity, and a checkbox that reopens it.

import { element, find } from '../../basics/dom.js';
import { withChanges } from '../../model/pending.js';
import { say } from './sentences.js';

/** @param {string} text */
export const anonymityNote = (text) =>
  element('p', { className: 'anonymity muted', hidden: true }, text, ' ', element('b', {}, say('filesHelp')));

export class FollowUpOptions {
  #note = anonymityNote(say('staysAnonymous'));
  #reopens = element('input', { type: 'checkbox', id: 'reopens' });
  #choice = element('label', { className: 'tick', hidden: true }, this.#reopens, say('reopen'));
  /** @type {number | undefined} The clock of the question that the choice is for. */
  #question;

  /** @param {import('../composer/sender.js').Sender} sender */
  constructor(sender) {
    this.sender = sender;
    /** Whether a reply to a post is sent anonymously. */
    this.isAnonymous = sender.board.hasAskedAnonymously;
    find('answering')?.before(element('div', { id: 'follow-up' }, this.#note, this.#choice));
  }

  /** @param {Post} [post] The first post of the open thread, or else the post that the draft replies to. */
  show(post) {
    const { board, outbox } = this.sender;
    const isOwnQuestion = post && board.threaded.has(post.channel ?? '') && board.isOwn(post);
    this.#note.hidden = !(post && this.isAnonymous(post));
    find('composer')?.classList.toggle('follows-up-anonymously', !this.#note.hidden);
    this.#choice.hidden = !(isOwnQuestion && withChanges(post, outbox.changes(), board.user).resolved);
    if (this.#choice.hidden || post?.clock !== this.#question) this.#reopens.checked = false;
    this.#question = post?.clock;
  }

  /** @param {Post} [question] The user has replied in its thread. */
  reopenIfChosen(question) {
    if (question && question.clock === this.#question && this.#reopens.checked) {
      this.sender.change('resolve', question, { remove: true });
    }
  }
}
