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

  /**
   * @param {import('../composer/sender.js').Sender} sender
   * @param {(reopens: boolean) => void} chosen
   */
  constructor(sender, chosen) {
    this.sender = sender;
    this.#reopens.onchange = () => chosen(this.#reopens.checked);
    find('answering')?.before(element('div', { id: 'follow-up' }, this.#note, this.#choice));
  }

  /**
   * @param {import('../../state/writing/draft.js').Draft} draft
   * @param {Post | undefined} root The first post of the open thread.
   * @param {boolean} isReply
   */
  show({ audience, reopens }, root, isReply) {
    const { board, outbox } = this.sender;
    const isOwnQuestion = root && board.threaded.has(root.channel ?? '') && board.isOwn(root);
    const isResolved = isOwnQuestion && withChanges(root, outbox.changes(), board.user).resolved;
    this.#note.hidden = !(isReply && audience === 'anonymous');
    this.#choice.hidden = !(isResolved || reopens);
    this.#reopens.checked = reopens;
  }

  /** @param {import('../../state/writing/outbox.js').NewPost} reply Reopens the question of its thread. */
  reopen({ to, chain }) {
    if (chain) this.sender.change('resolve', { channel: to.slice(1), seq: chain }, { remove: true });
  }
}
