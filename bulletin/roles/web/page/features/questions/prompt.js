// @ts-check
// The line below a question's replies. It asks the asker "Did this answer it?", and then shows the state.
// It lets the staff return an answered question to the queue.

import { element, find } from '../../basics/dom.js';
import { isAmongColleagues } from '../../model/names/teachers.js';
import { isByMember, promptFor, stateOf } from '../../model/questions.js';
import { say } from './sentences.js';

export class QuestionPrompt {
  #text = element('p', { role: 'status' });
  #solved = element('button', { type: 'button', id: 'prompt-solved' });
  #waiting = element('button', { type: 'button', id: 'prompt-waiting', className: 'outlined' });
  #line = element('div', { id: 'prompt', hidden: true }, this.#text,
    element('div', { className: 'answers' }, this.#solved, this.#waiting));
  /** The clocks of the replies that didn't help. Saying so changes nothing in a waiting question. */
  #declined = new Set();

  /**
   * @param {import('../composer/sender.js').Sender} sender
   * @param {import('./follow-up.js').FollowUpOptions} followUp
   * @param {{following: boolean, toEnd: () => void}} log
   */
  constructor(sender, followUp, log) {
    this.sender = sender;
    this.followUp = followUp;
    this.log = log;
    find('list')?.after(this.#line);
  }

  hide() {
    this.#line.hidden = true;
    this.followUp.offer();
  }

  /**
   * @param {import('../../model/questions.js').Thread | undefined} thread The open one, if the user may
   *   resolve it.
   * @param {{items: Post[], atEnd: boolean}} posts
   */
  show(thread, { items, atEnd }) {
    const { board } = this.sender;
    const channel = thread?.post.channel ?? '';
    if (!thread || isAmongColleagues(channel) || !isByMember(thread.post)) return this.hide();
    const { post } = thread;
    // Otherwise the staff would miss a follow-up, and the asker would judge an answer that isn't shown.
    const gap = board.isOffline && thread.last > (items.at(-1)?.seq ?? 0) && 'lacksReplies';
    if (!board.isOwn(post)) {
      if (post.resolved) return this.hide();
      this.followUp.offer('staff');
      this.#waiting.onclick = () => this.sender.setOutcome(post, 'waiting');
      return this.#draw(gap || (atEnd && stateOf(thread) === 'answered' && 'isAnswered'));
    }
    const replies = items.filter((each) => each.responde && !each.deleted && !board.isBlocked(each));
    if (!gap && !post.resolved && !thread.answered && replies.every(board.isOwn)) return this.hide();
    this.followUp.offer(board.spaces.has(channel) ? (post.resolved ? 'resolved' : 'open') : undefined);
    const last = replies.at(-1);
    const answer = last && !board.isOwn(last) && !this.#declined.has(last.clock) ? last : undefined;
    this.#solved.onclick = () => this.sender.setOutcome(post, 'solved');
    this.#waiting.onclick = () => this.#decline(thread, last);
    this.#draw(gap || (atEnd && promptFor(thread, answer)));
  }

  /**
   * @param {import('../../model/questions.js').Thread} thread
   * @param {Post} [reply]
   */
  #decline({ post }, reply) {
    this.#declined.add(reply?.clock);
    this.sender.setOutcome(post, 'waiting');
  }

  /** @param {ReturnType<typeof promptFor> | 'isAnswered' | 'lacksReplies' | false} prompt */
  #draw(prompt) {
    const [line, solved, waiting] = [this.#line, this.#solved, this.#waiting];
    if (!line.hidden && line.dataset.prompt === prompt) return;
    const [asks, focused] = [prompt === 'didItAnswer', document.activeElement];
    line.hidden = !prompt;
    if (!prompt) {
      if (line.contains(focused)) find('scroller')?.focus();
      return;
    }
    line.dataset.prompt = prompt;
    this.#text.textContent = say(prompt);
    solved.textContent = say(asks ? 'yes' : 'solved');
    waiting.textContent = say(asks ? 'no' : prompt === 'isAnswered' ? 'requeue' : 'needHelp');
    solved.classList.toggle('outlined', !asks);
    solved.hidden = !asks && prompt !== 'isWaiting';
    waiting.hidden = prompt === 'isWaiting' || prompt === 'lacksReplies';
    if (focused === solved && solved.hidden) waiting.focus();
    if (focused === waiting && waiting.hidden) solved.focus();
    if (this.log.following) this.log.toEnd();
  }
}
