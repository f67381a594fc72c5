// @ts-check
// Turns the composer below a list of threads into the form for a question: a title, details and an audience.

import { Refused } from '../../api/ask.js';
import { CLOSE, element, find, icon } from '../../basics/dom.js';
import { local } from '../../basics/storage.js';
import { displayName, loadNames } from '../../model/names/directory.js';
import { LIST, placeKey } from '../../model/places.js';
import { TITLE_LENGTH_MAX, splitTitle } from '../../model/questions.js';
import { audienceKey } from '../../state/writing/drafts.js';
import { reason } from '../../widgets/question.js';
import { rosterTitle } from '../../widgets/space-buttons.js';
import { anonymityNote } from './follow-up.js';
import { say } from './sentences.js';
import { SimilarQuestions } from './similar.js';

const AUDIENCES = /** @type {const} */ (['named', 'anonymous', 'staff']);

export class AskForm {
  /** The conversation whose list of threads is open, or ''. */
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
  #similar;

  /**
   * @param {import('../../state/store.js').Store} board
   * @param {import('../../state/writing/drafts.js').Drafts} drafts
   * @param {(users: string[]) => Promise<string>} conversationWith Finds or creates the one with these people.
   */
  constructor(board, drafts, conversationWith) {
    this.board = board;
    this.drafts = drafts;
    this.conversationWith = conversationWith;
    this.#similar = new SimilarQuestions(board);
    const fold = element('button', { type: 'button', id: 'ask-fold', className: 'plain icon' }, icon(CLOSE));
    fold.setAttribute('aria-label', (fold.title = say('fold')));
    fold.onclick = () => this.#unfold(false);
    find('attached')?.before(this.#similar.element, element('div', { id: 'ask-head' }, this.title, fold));
    this.#form.append(element('div', { id: 'ask-foot' },
      this.#anonymityNote, this.#staffNote, this.#problem, this.#audience, this.#submit));
    this.title.onclick = () => this.#unfold(true);
    this.title.oninput = () => {
      drafts.set(placeKey(this.name, LIST), this.title.value);
      this.#unfold(true);
    };
    this.title.onpaste = (event) => this.#paste(event);
    this.title.onkeydown = (event) => {
      if (event.key !== 'Enter' || event.isComposing) return;
      event.preventDefault();
      this.#unfold(true);
      if (event.ctrlKey || event.metaKey) this.#submit.click();
      else this.#details.focus();
    };
    this.#audience.onchange = () => {
      const { value } = this.#audience;
      if (value !== 'staff') local.set(this.#defaultKey(this.name), value); // 'staff' is for one question
      drafts.set(audienceKey(this.name), '');
      this.#unfold(true);
    };
  }

  /** Where all tabs keep the audience with which a new question begins. */
  #defaultKey = (/** @type {string} */ name) => `audience/${encodeURIComponent(this.board.user)}/${name}`;

  /**
   * @param {string} name The open conversation.
   * @param {number} [thread]
   */
  open(name, thread) {
    // If the drafts of two closed tabs were joined, the smaller audience counts.
    const drafted = ['staff', 'anonymous'].find((each) => this.drafts.get(audienceKey(name)).includes(each));
    // Such a draft keeps its form even without threads, since the plain composer would send it with a name.
    this.name = (drafted || this.board.isThreaded(name)) && !thread ? name : '';
    this.title.value = this.name && this.drafts.get(placeKey(name, LIST));
    this.#audience.value = (this.name && (drafted ?? local.get(this.#defaultKey(name)))) || 'named';
    this.#similar.open(name.slice(1));
    this.#isUnfolded = undefined;
    this.#problem.textContent = '';
  }

  /** @param {boolean} isUnfolded */
  #unfold(isUnfolded) {
    this.#isUnfolded = isUnfolded;
    if (!isUnfolded) this.#similar.close();
    this.#problem.textContent = '';
    this.show();
  }

  /** @param {ClipboardEvent} event A field of one line would join the lines of a whole pasted question. */
  #paste(event) {
    const pasted = event.clipboardData?.getData('text/plain').replace(/\r\n?/g, '\n').trimEnd() ?? '';
    if (!pasted.includes('\n') && pasted.length <= TITLE_LENGTH_MAX) return;
    event.preventDefault();
    const [title, rest] = this.title.value ? [this.title.value, pasted] : splitTitle(pasted);
    this.title.value = title;
    this.#details.setRangeText(rest);
    for (const field of [this.title, this.#details]) field.dispatchEvent(new Event('input'));
  }

  /** @param {string} name Returns its owners and moderators, except known bots. */
  #staff(name) {
    const { details, profiles } = this.board;
    return details.get(name.slice(1))?.moderators.filter((user) => !profiles.get(user)?.owner) ?? [];
  }

  show() {
    const { board, name, title } = this;
    const hasDraft = title.value || this.#details.value || this.#form.querySelector('#attached li, #voice *');
    if (hasDraft) this.#isUnfolded ??= true;
    const audience = this.#audience.value;
    this.#form.classList.toggle('asking', Boolean(name));
    this.#form.classList.toggle('folded', Boolean(name) && !this.#isUnfolded);
    this.#form.dataset.audience = audience;
    this.#anonymityNote.hidden = audience !== 'anonymous';
    this.#similar.show(name && this.#isUnfolded ? title.value : '');
    if (!name) return;
    const isConfidential = audience === 'staff' || (audience === 'anonymous' && hasDraft);
    // Only the user's choice removes it: the stored draft may be another tab's, and not yet on the screen.
    if (isConfidential) this.drafts.set(audienceKey(name), audience);
    const staff = this.#staff(name);
    const isStaff = staff.includes(board.user) || Boolean(board.settings.administrador);
    const offers = {
      named: true,
      anonymous: board.proven && !isStaff && board.details.get(name.slice(1))?.allowsAnonymous,
      staff: board.proven && !isStaff && staff.length > 0,
    };
    // A choice that is no longer offered stays, and is refused. It must never fall back to the user's name.
    const offered = AUDIENCES.filter((each) => offers[each] || each === audience);
    for (const [index, option] of [...this.#audience.options].entries()) {
      option.hidden = option.disabled = !offered.includes(AUDIENCES[index]);
    }
    this.#audience.hidden = offered.length < 2;
    this.#staffNote.textContent =
      audience === 'staff' ? say('staffHelp', { names: staff.map(displayName).join(', ') }) : '';
    title.setAttribute('aria-label', (title.placeholder = say(isStaff ? 'titleForStaff' : 'title')));
    const label = say(isStaff ? 'post' : 'ask');
    if (this.#submit.textContent !== label) this.#submit.textContent = label;
  }

  /** Returns whether the question can be sent, and otherwise says why not. */
  isValid() {
    const hasVoice = this.#form.querySelector('#voice [role=group]');
    this.#problem.textContent = '';
    if (!this.title.value.trim()) {
      this.#problem.textContent = say('needsTitle');
      this.title.focus();
    } else if (hasVoice && this.#audience.value === 'anonymous') this.#problem.textContent = say('voiceIdentifies');
    return !this.#problem.textContent && !this.#submit.disabled;
  }

  /**
   * Returns the post to send, or nothing if the staff can't be reached.
   * @param {string} details
   * @returns {Promise<{to: string, text: string, isAnonymous?: boolean} | undefined>}
   */
  async prepare(details) {
    const { name } = this;
    const audience = this.#audience.value;
    const text = `${this.title.value.trim()}\n\n${details}`.replace(/\n\s*$/, '');
    if (audience !== 'staff') return { to: name, text, isAnonymous: audience === 'anonymous' };
    this.#submit.disabled = true;
    try {
      await loadNames(this.#staff(name)); // tells which of them are bots
      const [staff, course] = [this.#staff(name), rosterTitle(this.board, name.slice(1))];
      if (staff.length) return { to: await this.conversationWith(staff), text: `${course}: ${text}` };
      this.#problem.textContent = say('noStaff');
    } catch (error) {
      const isBlocked = error instanceof Refused && error.reason === 'inalcancavel';
      this.#problem.textContent = isBlocked ? say('staffUnreachable') : reason(error);
    } finally {
      this.#submit.disabled = false;
    }
    return undefined;
  }

  /** @param {string} name Its question was sent. Anonymity stays selected for the next one. */
  clear(name) {
    this.#similar.close();
    this.drafts.set(placeKey(name, LIST), '');
    this.drafts.set(audienceKey(name), '');
  }

  /**
   * Takes back the title and the audience of a post that was refused or cancelled, and returns the rest.
   * @type {(name: string, text: string, isAnonymous?: boolean) => string}
   */
  giveBack = (name, text, isAnonymous) => {
    if (!isAnonymous && !this.board.isThreaded(name)) return text;
    const newer = this.drafts.get(placeKey(name, LIST));
    const [title, rest] = newer ? [newer, text] : splitTitle(text);
    this.drafts.set(placeKey(name, LIST), title);
    if (isAnonymous) this.drafts.giveBack(audienceKey(name), 'anonymous');
    return rest;
  };
}
