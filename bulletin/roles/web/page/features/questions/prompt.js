// @ts-check
// The line below a question's replies. It asks the asker "Did this answer it?", and then shows the state.

import { element, find } from '../../basics/dom.js';
import { isByMember, promptFor } from '../../model/questions.js';
import { toast } from '../../widgets/toast.js';
import { say } from './sentences.js';

export class QuestionPrompt {
  #text = element('p', { role: 'status' });
  #solved = element('button', { type: 'button', id: 'prompt-solved' });
  #waiting = element('button', { type: 'button', id: 'prompt-waiting', className: 'outlined' });
  #line = element('div', { id: 'prompt', hidden: true }, this.#text, this.#solved, this.#waiting);
  /** The clocks of the replies that didn't help. Saying so changes nothing in a question that waits already. */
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
    const moderators = board.details.get(channel)?.moderators ?? [];
    if (!thread || !isByMember(thread.post, moderators)) return this.hide();
    const { post } = thread;
    if (!board.isOwn(post)) {
      this.#line.hidden = true;
      return this.followUp.offer(board.hasLevel22 && !post.resolved ? 'staff' : undefined);
    }
    const replies = items.filter((each) => each.responde && !each.deleted && !board.isBlocked(each));
    if (!post.resolved && !thread.answered && replies.every(board.isOwn)) return this.hide();
    this.followUp.offer(board.spaces.has(channel) ? (post.resolved ? 'resolved' : 'open') : undefined);
    const last = replies.at(-1);
    const answer = last && !board.isOwn(last) && !this.#declined.has(last.clock) ? last : undefined;
    this.#solved.onclick = () => this.sender.setOutcome(post, 'solved');
    this.#waiting.onclick = () => this.#decline(thread, last);
    if (atEnd) this.#draw(promptFor(thread, answer, moderators));
    else this.#line.hidden = true;
  }

  /**
   * @param {import('../../model/questions.js').Thread} thread
   * @param {Post} [reply]
   */
  #decline({ post, answered }, reply) {
    this.#declined.add(reply?.clock);
    this.sender.setOutcome(post, 'waiting');
    if (this.sender.board.hasLevel22 || !answered) return;
    toast(say('writeFollowUp')); // below level 22, only a reply returns it to the queue
    find('text')?.focus();
  }

  /** @param {ReturnType<typeof promptFor>} prompt */
  #draw(prompt) {
    const [line, solved, waiting] = [this.#line, this.#solved, this.#waiting];
    if (!line.hidden && line.dataset.prompt === prompt) return;
    const [asks, focused] = [prompt === 'didItAnswer', document.activeElement];
    line.hidden = false;
    line.dataset.prompt = prompt;
    this.#text.textContent = say(prompt);
    solved.textContent = say(asks ? 'yes' : 'solved');
    waiting.textContent = say(asks ? 'no' : 'needHelp');
    solved.classList.toggle('outlined', !asks);
    solved.hidden = prompt === 'isResolved';
    waiting.hidden = prompt === 'isWaiting';
    if (focused === solved && solved.hidden) waiting.focus();
    if (focused === waiting && waiting.hidden) solved.focus();
    if (this.log.following) this.log.toEnd();
  }
}
