// @ts-check
// Turns the composer below a list of threads into the form for a question: a title, details and an audience.

import { Refused } from '../../api/ask.js';
import { CLOSE, element, find, icon } from '../../basics/dom.js';
import { displayName, loadNames } from '../../model/names/directory.js';
import { isAmongColleagues } from '../../model/names/teachers.js';
import { AUDIENCES, hasContent } from '../../state/writing/draft.js';
import { reason } from '../../widgets/question.js';
import { rosterTitle } from '../../widgets/space-buttons.js';
import { anonymityNote } from './follow-up.js';
import { say } from './sentences.js';

export class AskForm {
  /** The conversation whose draft the form shows, or ''. */
  name = '';
  /** @type {HTMLInputElement} */
  title = element('input', { id: 'ask-title', dir: 'auto', autocomplete: 'off', enterKeyHint: 'next' });
  #form = /** @type {HTMLFormElement} */ (find('composer'));
  #details = /** @type {HTMLTextAreaElement} */ (find('text'));
  /** @type {boolean | undefined} Until the user unfolds or folds the form, it is unfolded if it has a draft. */
  #isUnfolded;
  /** @type {HTMLSelectElement} */
  #audience = element('select', { id: 'ask-audience', 'aria-label': say('audience') },
    ...AUDIENCES.map((value) => element('option', { value }, say(value))));
  #anonymityNote = anonymityNote(say('anonymousHelp'));
  #staffNote = element('p', { className: 'muted' });
  #problem = element('p', { className: 'error', role: 'alert' });
  #submit = element('button', { id: 'ask-send' });
  /** @type {import('./similar.js').SimilarQuestions | undefined} It is loaded when typing begins. */
  #similar;
  #hasRequestedSimilar = false;

  /**
   * @param {import('../../state/store.js').Store} board
   * @param {import('../../state/writing/drafts.js').Drafts} drafts
   * @param {(users: string[]) => Promise<string>} conversationWith Finds or creates the one with these people.
   */
  constructor(board, drafts, conversationWith) {
    this.board = board;
    this.drafts = drafts;
    this.conversationWith = conversationWith;
    const fold = element('button', { type: 'button', id: 'ask-fold', className: 'plain icon' }, icon(CLOSE));
    fold.setAttribute('aria-label', (fold.title = say('fold')));
    fold.onclick = () => this.#unfold(false);
    find('attached')?.before(element('div', { id: 'ask-head' }, this.title, fold));
    this.#form.append(element('div', { id: 'ask-foot' },
      this.#anonymityNote, this.#staffNote, this.#problem, this.#audience, this.#submit));
    this.title.onclick = () => this.#unfold(true);
    this.title.oninput = () => {
      drafts.update(this.name, { title: this.title.value });
      this.#unfold(true);
    };
    this.title.onkeydown = (event) => {
      if (event.key !== 'Enter' || event.isComposing) return;
      event.preventDefault();
      this.#unfold(true);
      if (event.ctrlKey || event.metaKey) this.#submit.click();
      else this.#details.focus();
    };
    this.#audience.onchange = () => {
      drafts.chooseAudience(this.name, AUDIENCES[this.#audience.selectedIndex]);
      this.#unfold(true);
    };
  }

  /** @param {string} name The open conversation. */
  open(name) {
    this.#similar?.open(name.slice(1));
    this.#isUnfolded = undefined;
    this.#problem.textContent = '';
  }

  async #loadSimilar() {
    this.#hasRequestedSimilar = true;
    const { SimilarQuestions } = await import('./similar.js');
    this.#similar = new SimilarQuestions(this.board);
    find('ask-head')?.before(this.#similar.element);
    if (this.name) this.show(this.name);
  }

  /** @param {boolean} isUnfolded */
  #unfold(isUnfolded) {
    this.#isUnfolded = isUnfolded;
    if (!isUnfolded) this.#similar?.close();
    this.#problem.textContent = '';
    if (this.name) this.show(this.name);
  }

  /** @param {string} name Returns its owners and moderators, except known bots. */
  #staff(name) {
    const { details, profiles } = this.board;
    return details.get(name.slice(1))?.moderators.filter((user) => !profiles.get(user)?.owner) ?? [];
  }

  /** @param {string} place Shows its draft, or hides the form if that is no question. */
  show(place) {
    this.name = this.drafts.isQuestion(place) ? place : '';
    const { board, name, title } = this;
    const draft = this.drafts.get(place);
    const { audience } = draft;
    if (hasContent(draft) || this.#form.querySelector('#voice *, #editing:not([hidden])')) {
      this.#isUnfolded ??= true;
    }
    if (title.value !== draft.title) title.value = draft.title;
    if (this.#audience.value !== audience) this.#audience.value = audience;
    this.#form.classList.toggle('asking', Boolean(name));
    this.#form.classList.toggle('folded', Boolean(name) && !this.#isUnfolded);
    this.#anonymityNote.hidden = audience !== 'anonymous';
    if (name) this.#similar?.open(name.slice(1));
    this.#similar?.show(name && this.#isUnfolded ? title.value : '');
    if (!name) return;
    // Asking works without suggestions, so a failure doesn't interrupt the typing.
    if (title.value && !this.#hasRequestedSimilar) this.#loadSimilar().catch(console.warn);
    const staff = this.#staff(name);
    const isStaff = staff.includes(board.user) || Boolean(board.settings.administrador);
    const asks = !isStaff && !isAmongColleagues(name.slice(1));
    const offers = {
      named: true,
      anonymous: board.proven && !isStaff && board.details.get(name.slice(1))?.allowsAnonymous,
      staff: board.proven && asks && staff.length > 0,
    };
    // A choice that is no longer offered stays, and is refused. It must never fall back to the user's name.
    const offered = AUDIENCES.filter((each) => offers[each] || each === audience);
    for (const [index, option] of [...this.#audience.options].entries()) {
      option.hidden = option.disabled = !offered.includes(AUDIENCES[index]);
    }
    this.#audience.hidden = offered.length < 2;
    this.#staffNote.textContent =
      audience === 'staff' ? say('staffHelp', { names: staff.map(displayName).join(', ') }) : '';
    title.setAttribute('aria-label', (title.placeholder = say(asks ? 'title' : 'titleForStaff')));
    const label = say(asks ? 'ask' : 'post');
    if (this.#submit.textContent !== label) this.#submit.textContent = label;
  }

  /** Returns whether the question can be sent, and otherwise says why not. */
  isValid() {
    const { title, audience } = this.drafts.get(this.name);
    const hasVoice = this.#form.querySelector('#voice [role=group]');
    this.#problem.textContent = '';
    if (!title.trim()) {
      this.#problem.textContent = say('needsTitle');
      this.title.focus();
    } else if (hasVoice && audience === 'anonymous') this.#problem.textContent = say('voiceIdentifies');
    return !this.#problem.textContent && !this.#submit.disabled;
  }

  /**
   * Returns where a channel's staff get a question. If they can't be reached, the form says why.
   * @param {string} name
   * @returns {Promise<import('../../state/writing/draft.js').Staff | undefined>}
   */
  async findStaff(name) {
    this.#submit.disabled = true;
    try {
      await loadNames(this.#staff(name)); // tells which of them are bots
      const [staff, course] = [this.#staff(name), rosterTitle(this.board, name.slice(1))];
      if (staff.length) return { conversation: await this.conversationWith(staff), course };
      this.#problem.textContent = say('noStaff');
    } catch (error) {
      const isBlocked = error instanceof Refused && error.reason === 'inalcancavel';
      this.#problem.textContent = isBlocked ? say('staffUnreachable') : reason(error);
    } finally {
      this.#submit.disabled = false;
    }
    return undefined;
  }

  /** Folds the form after its question was sent. */
  reset() {
    this.#similar?.close();
    this.#isUnfolded = undefined;
  }
}
