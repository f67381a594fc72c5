// Where people write: drafts, replies and sending.

import { find, icon, patch } from '../../basics/dom.js';
import { say } from '../../basics/sentences.js';
import { direction } from '../../model/formatting/direction.js';
import { isInFormulaBlock } from '../../model/formatting/formulas.js';
import { keepingTypedMention } from '../../model/formatting/mention.js';
import { displayName } from '../../model/names/directory.js';
import { isSamePost } from '../../model/pending.js';
import { placeKey } from '../../model/places.js';
import { BLANK, hasContent } from '../../state/writing/draft.js';
import { Drafts } from '../../state/writing/drafts.js';
import { Edits } from '../../state/writing/edits.js';
import { speak } from '../../widgets/attention.js';
import { DRAWINGS } from '../../widgets/drawings.js';
import { chooseEmoji } from '../../widgets/emoji/picker.js';
import { focusMainArea } from '../../widgets/focus.js';
import { orOfferReload } from '../../widgets/lazy.js';
import { renderedExcerpt } from '../../widgets/posts/preview.js';
import { question } from '../../widgets/question.js';
import { renderText } from '../conversation/log.js';
import { LaterLinks } from '../later/links.js';
import { PasteNote } from '../pasting/note.js';
import { AskForm } from '../questions/ask-form.js';
import { FollowUpOptions } from '../questions/follow-up.js';
import { warnOfNamedLinks } from '../questions/named-links.js';
import { Attachments } from './attachments.js';
import { Completion } from './completion.js';
import { CrowdCheck } from './crowd.js';
import { formulaPreview } from './formula-preview.js';
import { fittedLabel } from './placeholder.js';
import { prepareInTurn } from './prepare.js';
import { say as sayOfChanges } from './sentences.js';
import { strandedDraft } from './stranded-draft.js';
import { isInCodeBlock } from './suggestions.js';

// Somebody who types one of these commands doesn't want the text to be posted at once.
const REMIND_COMMAND = /^\s*\/(remind|lembrar)(\s|$)/i;
const LATER_COMMAND = /^\s*\/(later|weekly|schedule|depois|semanal)(\s|$)/i;

export class Composer {
  /**
   * editLast() is called for the person's last post. latest(post) gives a post of the open conversation as it is now, if that is known.
   * chainRoot() is the first post of the open reply chain, if any. typed() is called when the text changes.
   * save(edit) gets a finished edit: see state/writing/edits.js.
   * `sources` are for completion: see features/composer/suggestions.js.
   */
  constructor(user, { sender, send, save, editLast, latest, chainRoot, typed, conversationWith, ...sources }) {
    Object.assign(this, { user, send, save, editLast, latest, chainRoot, typed });
    this.board = sender.board;
    this.drafts = new Drafts(user, {
      uploads: sender.outbox.uploads,
      prepare: prepareInTurn,
      bytesMax: () => this.board.settings.arquivo_max,
      isThreaded: (place) => this.board.isThreaded(place),
      findStaff: (place) => this.ask.findStaff(place),
      send: (...post) => this.#send(...post),
      changed: (place) => place === this.draft && this.#render(),
    });
    this.attachments = new Attachments(sender, this.drafts, () => this.draft, () => this.focus());
    this.ask = new AskForm(sender.board, this.drafts, conversationWith);
    this.followUp = new FollowUpOptions({
      choose: (outcome) => this.drafts.update(this.draft, { outcome }),
      submit: (outcome) => {
        this.#submit(outcome);
        this.focus(); // the button is about to go
      },
    });
    this.crowd = new CrowdCheck(this.board);
    this.isCounting = false; // a draft waits for the number of people whom its @all reaches
    this.edits = new Edits(user);
    this.editing = null; // the edit that the field shows
    this.name = this.chain = this.draft = null;
    this.touch = matchMedia('(pointer: coarse)');
    this.text = find('text');
    this.call = fittedLabel(this.text); // says what the field is for
    this.preview = formulaPreview(this.text, (text) => renderText(text, sender.board, this.name));
    this.text.oninput = () => this.#changed();
    this.pasteNote = new PasteNote([this.ask.title, this.text]);
    find('answering').before(this.pasteNote.element);
    this.stranded = strandedDraft(() => this.#discardDraft());
    find('only-reads').before(this.stranded.element);
    this.text.onkeydown = (event) => this.#key(event);
    this.completion = new Completion(this.text, find('names'), sender.board, sources, () => this.#changed());
    find('composer').onsubmit = (event) => {
      event.preventDefault();
      this.#submit();
    };
    // A press on the button must not close the keyboard of a phone.
    for (const id of ['send', 'names']) find(id).onpointerdown = (event) => event.preventDefault();
    find('emoji-open').append(icon(DRAWINGS.react));
    find('emoji-open').onclick = () => chooseEmoji(find('field'), (emoji) => this.completion.insert(emoji));
    find('send-later').append(icon(DRAWINGS.remind));
    find('send-later').onclick = () => this.#submit(this.followUp.defaultOutcome, true);
    this.scheduled = new LaterLinks(this.board);
    find('only-reads').before(this.scheduled.node);
    find('record').onclick = () => this.#record(sender.board);
    find('editing-cancel').onclick = () => this.#cancelEdit();
    find('answering-cancel').onclick = () => this.answer(null);
    this.#keepDraftsAfterClosing();
  }

  #keepDraftsAfterClosing() {
    const { drafts } = this;
    addEventListener('pagehide', () => drafts.leave({ keepsWaiting: false }));
    addEventListener('pageshow', () => drafts.comeBack());
    if (!this.touch.matches) return;
    // A phone ends a page in the background without telling it.
    document.addEventListener('visibilitychange', () =>
      (document.hidden ? drafts.leave({ keepsWaiting: true }) : drafts.comeBack()));
  }

  /** Another conversation or reply chain, with its own draft. `chain`: the number of any post of the chain. */
  open(name, chain) {
    if (this.name && name !== this.name) this.#dropUndoHistory();
    // On a slow connection, the user may be busy elsewhere by the time the first conversation opens.
    const isBusy = find('search').open || !find('my-menu').hidden || find('filter').value !== '';
    const takesFocus = Boolean(this.name) || !isBusy;
    const draft = placeKey(name, chain);
    this.drafts.open(draft);
    Object.assign(this, { name, chain, draft });
    this.ask.open(name);
    this.#showDraft(takesFocus);
  }

  /** The open reply chain has been loaded. What was written meanwhile joins the draft of its first post. */
  chainLoaded() {
    const root = this.chainRoot()?.seq;
    if (!root || root === this.chain) return;
    const draft = placeKey(this.name, root);
    this.drafts.open(draft);
    this.drafts.move(this.draft, draft);
    this.voice?.move(this.draft, draft);
    this.open(this.name, root);
  }

  async #record(board) {
    const { draft } = this;
    const module = await orOfferReload(import('../voice/drafts.js'));
    if (!module || draft !== this.draft) return;
    this.voice ??= new module.VoiceDrafts({
      draft: () => this.draft,
      bytesMax: () => board.settings.arquivo_max,
      attach: (file) => this.attachments.add([file]),
      submit: () => this.#submit(this.drafts.get(this.draft).outcome), // once the recording has ended
      focus: () => this.focus(),
    });
    await this.voice.start();
  }

  /** There is no API for it. Some browsers drop it when the value changes, others when the field leaves the document. */
  #dropUndoHistory() {
    const { text } = this;
    const hadFocus = document.activeElement === text;
    text.value += ' ';
    text.nextSibling.before(text);
    if (hadFocus) text.focus();
  }

  #showDraft(takesFocus = true) {
    this.editing = this.edits.get(this.draft);
    find('editing').hidden = !this.editing;
    this.#describeField();
    this.text.value = this.editing?.text ?? this.drafts.get(this.draft).text;
    this.voice?.show();
    this.showAnswered();
    this.#fitText();
    if (takesFocus) this.focus();
  }

  /** Makes the composer show the open draft's record. */
  #render() {
    const { drafts, draft: place } = this;
    if (drafts.isLeft(place)) return; // the page is hidden, and the field keeps its caret and undo history
    const draft = drafts.get(place);
    const post = drafts.isQuestion(place) ? undefined : draft.answered;
    const repliesTo = this.chainRoot() ?? post;
    if (repliesTo && draft.audience === 'named' && this.board.hasAskedAnonymously(repliesTo)) {
      return drafts.update(place, { audience: 'anonymous' }); // which renders again
    }
    patch(find('composer'), { 'data-audience': draft.audience });
    patch(find('send-later'), { hidden: !this.board.proven });
    this.scheduled.show(this.name);
    this.attachments.show();
    this.showStranded();
    this.ask.show(place);
    this.followUp.show(draft, Boolean(this.chain || post));
    if (post !== this.shownAnswered) this.#renderAnswered(post); // not for each keystroke
    if (this.editing || this.text.value === draft.text) return;
    this.text.value = draft.text;
    this.#fitText();
  }

  /** Call it also when the field has been hidden or shown. */
  showStranded() {
    const draft = this.draft && find('conversation').matches('.archived, .only-reads') && this.drafts.get(this.draft);
    this.stranded.show(draft ? [this.editing?.text, draft.title, draft.text, ...draft.files.map(({ label }) => label.name)] : []);
  }

  /** Has a post edited. The draft waits. */
  edit(edit) {
    if (!this.#hasUnsavedEdit()) this.edits.set({ ...edit, draft: this.draft });
    else if (!isSamePost(this.editing.target, edit.target)) return this.#askToDiscardEdit(() => this.edit(edit));
    this.#showDraft();
    this.text.focus();
  }

  #hasUnsavedEdit() {
    return Boolean(this.editing && this.text.value) && this.text.value !== this.editing.original;
  }

  #askToDiscardEdit(proceed) {
    const { draft } = this;
    const send = () => {
      find('question').close(); // else the field can't take the focus
      if (draft !== this.draft) return; // the browser's Back button works behind a dialog
      this.#endEdit();
      proceed();
    };
    question({ title: say('discardEditQuestion'), help: say('discardEditHelp'), button: say('discardEdit'),
      send, isDestructive: true });
  }

  #discardDraft() {
    const { drafts, draft: place } = this;
    for (const file of drafts.get(place).files) drafts.detach(place, file);
    drafts.update(place, BLANK);
    this.#endEdit();
    focusMainArea();
  }

  #cancelEdit() {
    this.#endEdit();
    speak(sayOfChanges('editCancelled'));
  }

  #endEdit() {
    this.edits.delete(this.draft);
    this.#showDraft();
  }

  /** The board refused this edit. It returns to where it was written, as a draft if another post is being edited there. */
  giveBackEdit(edit) {
    const { draft, target, text } = edit;
    const current = this.edits.get(draft);
    if (!current) {
      this.edits.set(edit);
      if (draft === this.draft) this.#showDraft();
    } else if (!isSamePost(current.target, target)) {
      this.drafts.prepend(draft, { text, audience: edit.isAnonymous ? 'anonymous' : 'named' });
    }
  }

  /** Ends all replies and edits, whose post numbers are no longer valid. Returns the edits that have a new text. */
  forgetPosts() {
    const edits = this.edits.all();
    for (const { draft } of edits) this.edits.delete(draft);
    this.drafts.forgetPosts();
    if (this.draft) this.#showDraft();
    return edits.filter(({ text, original }) => text !== original);
  }

  /** Has a post answered, or none any more. */
  answer(post) {
    if (post && this.#hasUnsavedEdit()) return this.#askToDiscardEdit(() => this.answer(post));
    if (post && this.editing) this.#endEdit();
    this.drafts.replyTo(this.draft, post ?? undefined);
    this.text.focus();
  }

  showAnswered() {
    if (!this.draft) return;
    const { answered } = this.drafts.get(this.draft);
    this.#store({ answered: answered && { ...answered, ...this.latest(answered) } });
  }

  /** Stores the field's text, which an extension of the browser may have written without an event. */
  #store(changes = {}) {
    const text = this.text.value; // as it is: program text begins with blanks
    if (this.editing) this.edits.set({ ...this.editing, text });
    if (this.drafts.isLeft(this.draft)) return;
    this.drafts.update(this.draft, this.editing ? changes : { ...changes, text });
  }

  #renderAnswered(post) {
    this.shownAnswered = post;
    find('answering').hidden = !post;
    this.#describeField();
    const [label, who, words] = find('answering-state').children;
    label.textContent = sayOfChanges('answering');
    who.textContent = post ? displayName(post.src ?? post.user) : '';
    words.replaceChildren(!post ? '' : post.deleted ? say('deleted') : renderedExcerpt(post, 150));
  }

  /** A screen reader says this with the field's name. */
  #describeField() {
    const description = this.editing ? 'editing-state' : this.shownAnswered ? 'answering-state' : '';
    this.text.setAttribute('aria-describedby', description);
  }

  /** Where the user begins to type. */
  get field() {
    return this.ask.name && !this.ask.title.value ? this.ask.title : this.text;
  }

  /** A phone would cover half of the posts with its keyboard. */
  focus(hasKeyboard = !this.touch.matches) {
    if (!hasKeyboard) return;
    if (this.field.getClientRects().length) this.field.focus();
    else focusMainArea();
  }

  /** The board refused this post, or the user cancelled it. */
  giveBack(entry, options) {
    this.drafts.takeBack(entry, options);
    if (placeKey(entry.to, entry.chain) !== this.draft) return;
    this.ask.open(this.name);
    this.#showDraft();
  }

  #submit(outcome = this.followUp.defaultOutcome, isForLater = false) {
    const { draft, editing } = this;
    if (this.completion.pending) {
      this.completion.pending.then(() =>
        draft === this.draft && editing === this.editing && this.#submit(outcome, isForLater));
      return;
    }
    if (editing) {
      const text = this.text.value;
      if (!text.trim() && !editing.files.length) return;
      const save = (cleaned) => {
        this.edits.delete(draft);
        this.#showDraft();
        this.save({ ...editing, text: cleaned });
        speak(sayOfChanges('editEnded'));
      };
      if (!(editing.isAnonymous && warnOfNamedLinks([text], save))) save(text);
      return;
    }
    if (this.drafts.isLeft(draft)) return;
    this.#store();
    if (hasContent(this.drafts.get(draft)) || find('voice').hasChildNodes()) this.#store({ outcome });
    if (this.ask.name && !this.ask.isValid()) return;
    if (this.voice && !this.voice.attach()) return;
    const root = this.chainRoot();
    if (this.chain && !root) return; // it is not loaded yet, and may be the user's anonymous question
    if (root?.anonymous && !this.board.ready) return; // only the user's settings say whose it is
    this.chainLoaded();
    const { title, text } = this.drafts.get(this.draft);
    const post = () =>
      this.#checkCrowd((place) => (isForLater ? this.#openLater('askToSchedule') : this.#sendDraft(place)));
    if (REMIND_COMMAND.test(title || text)) this.#openLater('askAboutRemindCommand', post);
    else if (LATER_COMMAND.test(title || text) && !isForLater) this.#openLater('askAboutLaterCommand', post);
    else post();
  }

  /** Returns a promise of how many people the open draft's @all reaches, or null if that needs no question. */
  #countCrowd() {
    const { audience, title, text } = this.drafts.get(this.draft);
    return audience === 'named' ? this.crowd.count(this.name, `${title}\n${text}`) : null;
  }

  /** Calls proceed(place) for the open draft, unless the user decides not to mention a crowd. */
  async #checkCrowd(proceed) {
    if (this.isCounting) return;
    const { name, draft: place } = this;
    const counting = this.#countCrowd();
    if (!counting) return proceed(place);
    this.isCounting = true;
    const count = await counting.finally(() => (this.isCounting = false));
    // The browser's Back button works behind a dialog. A draft that was left stays a draft.
    if (place === this.draft) this.crowd.confirm(name, count, () => place === this.draft && proceed(place));
  }

  /** Opens a dialog of `later/draft.js` for the open draft. A typed command can be posted as text instead. */
  async #openLater(dialog, postAsText) {
    const { board, drafts, draft: place } = this;
    const draft = drafts.get(place);
    if (!(draft.title + draft.text).trim() && !draft.files.length) return;
    const cleared = () => draft.title && place === this.draft && this.ask.reset();
    const source = { board, drafts, place, root: this.chainRoot(), cleared };
    const dialogs = await orOfferReload(import('../later/draft.js'));
    if (place === this.draft) dialogs?.[dialog](source, () => place === this.draft && postAsText());
  }

  #sendDraft(place) {
    const { audience, title, text } = this.drafts.get(place);
    const send = (title, text) => {
      this.drafts.update(place, { title, text });
      this.drafts.send(place);
    };
    if (!(audience === 'anonymous' && warnOfNamedLinks([title, text], send))) this.drafts.send(place);
  }

  /** While files were on their way, the person may have gone elsewhere. */
  #send(entry, { title, answered }, place) {
    const root = place === this.draft && !answered ? this.chainRoot() : undefined;
    if (root) entry.text = keepingTypedMention(entry.text, root, this.board.user);
    if (title && place === this.draft) {
      this.ask.reset();
      this.drafts.open(place);
    }
    this.send(entry, title && place);
  }

  #changed() {
    this.#store();
    this.#fitText();
    if (!this.editing) this.#countCrowd();
  }

  /** Updates what depends on the field's text. */
  #fitText() {
    const { text } = this;
    this.pasteNote.show();
    text.dir = direction(text.value);
    const { placeholder } = text;
    if (!text.value) text.placeholder = ''; // one that wraps would be measured
    const field = find('field');
    field.style.minHeight = `${field.offsetHeight}px`; // else the list above would grow for a moment, and lose its scroll position
    text.style.height = 'auto';
    if (text.scrollHeight) text.style.height = `${text.scrollHeight + 2}px`; // it has none while hidden
    field.style.minHeight = '';
    if (!text.value) text.placeholder = placeholder;
    this.completion.update();
    this.preview();
    this.typed();
  }

  #isInBlock() {
    const before = this.text.value.slice(0, this.text.selectionStart);
    return isInCodeBlock(before) || isInFormulaBlock(before);
  }

  #key(event) {
    if (this.completion.press(event)) event.preventDefault();
    else if (event.key === 'Enter' && (event.ctrlKey || event.metaKey || !(event.shiftKey || this.touch.matches || this.ask.name || this.#isInBlock()))) this.#submit(); // a tablet may have a keyboard, too
    else if (event.key === 'Escape' && this.editing) this.#cancelEdit();
    else if (event.key === 'Escape' && this.drafts.get(this.draft).answered) this.answer(null);
    else if (event.key === 'ArrowUp' && !event.altKey && !this.text.value) this.editLast();
    else return;
    event.preventDefault();
    event.stopPropagation();
  }
}

/** One quiet line above the field. An empty sentence removes it. */
export function notice(sentence, problem = false) {
  find('notice').hidden = !sentence;
  find('notice').classList.toggle('problem', problem);
  find('notice').textContent = sentence;
}
