// Where people write: drafts, replies and sending.

import { Attachments } from './attachments.js';
import { Completion } from './completion/list.js';
import { fittedLabel } from './composer/placeholder.js';
import { find } from './dom.js';
import { Drafts } from './drafts.js';
import { excerpt } from './formatting/plain.js';
import { isProgram } from './markup.js';
import { displayName } from './names/directory.js';
import { place } from './posts.js';
import { Answers } from './replies/answers.js';
import { withMention } from './replies/mention.js';
import { say } from './sentences.js';

/** Names a draft. A reply chain has its own, by the number of its first post. A conversation's name never begins with a digit. */
const draftOf = (name, chain) => `${chain ?? ''}${name}`;

export class Composer {
  /**
   * editLast() is called for the person's last post. latest(post) gives a post of the open conversation as it is now, if that is known.
   * chainRoot() is the first post of the open reply chain, if any. typed() is called when the text changes.
   * `sources` are for completion: see completion/suggestions.js.
   */
  constructor(user, { send, editLast, latest, chainRoot, typed, ...sources }) {
    Object.assign(this, { user, send, editLast, latest, chainRoot, typed });
    this.answers = new Answers(user);
    this.attachments = new Attachments(user, () => this.draft, () => this.focus());
    this.drafts = new Drafts(user, () => this.draft);
    this.save = null; // while a post is edited
    this.name = this.chain = this.draft = null;
    this.touch = matchMedia('(pointer: coarse)');
    this.text = find('text');
    this.call = fittedLabel(this.text); // says what the field is for
    this.text.oninput = () => this.#changed();
    this.text.onpaste = (event) => this.#pasted(event.clipboardData.getData('text/plain').replace(/\r\n?/g, '\n'));
    this.text.onkeydown = (event) => this.#key(event);
    this.completion = new Completion(this.text, find('names'), sources, () => this.#changed());
    find('composer').onsubmit = (event) => {
      event.preventDefault();
      this.#submit();
    };
    // A press on the button must not close the keyboard of a phone.
    for (const id of ['send', 'names', 'block']) find(id).onpointerdown = (event) => event.preventDefault();
    find('editing-cancel').onclick = () => this.#showDraft();
    find('answering-cancel').onclick = () => this.answer(null);
  }

  /** Another conversation or reply chain, with its own draft. `chain`: the number of any post of the chain. */
  open(name, chain) {
    Object.assign(this, { name, chain, draft: draftOf(name, chain) });
    this.#showDraft();
  }

  /** The open reply chain has been loaded. What was written meanwhile joins the draft of its first post. */
  chainLoaded() {
    const root = this.chainRoot()?.seq;
    if (!root || root === this.chain) return;
    this.drafts.giveBack(draftOf(this.name, root), this.drafts.get(this.draft));
    this.drafts.set(this.draft, '');
    this.attachments.move(this.draft, draftOf(this.name, root));
    this.open(this.name, root);
  }

  #showDraft() {
    this.save = null;
    find('editing').hidden = true;
    this.text.value = this.drafts.get(this.draft);
    this.attachments.show();
    this.showAnswered();
    this.#changed();
    this.focus();
  }

  /** Has a post edited; save(text) gets what becomes of it. The draft waits. A post with files needs no text. */
  edit(text, save, hasFiles) {
    this.save = save;
    this.editedHasFiles = hasFiles;
    find('editing').hidden = false;
    this.text.value = text;
    this.#changed();
    this.text.focus();
  }

  /** Has a post answered, or none any more. */
  answer(post) {
    if (this.save) this.#showDraft();
    if (post) this.answers.set(this.draft, { ...post });
    else this.answers.delete(this.draft);
    this.showAnswered();
    this.#changed();
    this.text.focus();
  }

  showAnswered() {
    const post = this.answers.get(this.draft);
    if (post) this.answers.set(this.draft, Object.assign(post, this.latest(post)));
    find('answering').hidden = !post;
    const [who, words] = find('answering').querySelectorAll('bdi, span');
    who.textContent = post ? displayName(post.src ?? post.user) : '';
    words.textContent = !post ? '' : post.deleted ? say('deleted') : excerpt(post, 150);
  }

  /** A phone would cover half of the posts with its keyboard. */
  focus() {
    if (!this.touch.matches) this.text.focus();
  }

  /** The board refused this text. */
  giveBack(name, chain, text, files, answered, expired) {
    const draft = draftOf(name, chain);
    if (answered) this.answers.set(draft, { ...answered });
    this.drafts.giveBack(draft, text);
    this.attachments.giveBack(draft, files, expired);
    if (draft === this.draft) this.#showDraft();
  }

  #submit() {
    const text = this.text.value; // as it is: program text begins with blanks
    const { name, draft, save } = this;
    if (!text.trim() && !(save ? this.editedHasFiles : this.attachments.any())) return;
    if (save) {
      this.#showDraft();
      save(text);
      return;
    }
    this.drafts.set(draft, text); // an extension of the browser may have written it without an event
    const root = this.chainRoot();
    if (this.chain && !root) return; // it is not loaded yet, and the post would be no reply
    this.attachments.whenReady(draft, (files) => this.#send(name, files, root));
  }

  /** The person may have gone elsewhere while files were on their way. */
  #send(name, files, root) {
    const draft = draftOf(name, root?.seq);
    const answered = this.answers.get(draft) ?? root;
    // Only a chosen post's author is mentioned: the root's would otherwise be notified of every reply, even after they stopped following.
    this.send(name, withMention(this.drafts.own(draft), this.answers.get(draft), this.user), { ...(files.length && { files }), ...(answered && { reply: place(answered) }), chain: root?.seq });
    this.drafts.set(draft, '');
    this.answers.delete(draft);
    if (this.save || draft !== this.draft) return;
    this.text.value = '';
    this.showAnswered();
    this.#changed();
  }

  /** Offers to keep a pasted program or log together, until something else is typed. */
  #pasted(pasted) {
    if (!isProgram(pasted)) return;
    this.text.addEventListener('input', () => {
      const end = this.text.selectionStart;
      const begin = end - pasted.length;
      const { value } = this.text;
      if (value.slice(begin, end) !== pasted || value.slice(0, begin).split('```').length % 2 === 0) return; // it is in a block
      find('block').hidden = false;
      find('block').onclick = () => {
        const before = begin && value[begin - 1] !== '\n' ? '\n' : '';
        this.text.setRangeText(`${before}\`\`\`\n${pasted.replace(/\n$/, '')}\n\`\`\`\n`, begin, end, 'end');
        this.#changed();
        this.text.focus();
      };
    }, { once: true });
  }

  #changed() {
    const { text } = this;
    find('block').hidden = true;
    if (!this.save) this.drafts.set(this.draft, text.value); // else the draft is another text
    text.style.height = 'auto';
    text.style.height = `${text.scrollHeight + 2}px`;
    this.completion.update();
    this.typed();
  }

  #key(event) {
    if (this.completion.press(event.key)) event.preventDefault();
    else if (event.key === 'Enter' && (event.ctrlKey || event.metaKey || !(event.shiftKey || this.touch.matches))) this.#submit(); // a tablet may have a keyboard, too
    else if (event.key === 'Escape' && this.save) this.#showDraft();
    else if (event.key === 'Escape' && this.answers.has(this.draft)) this.answer(null);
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
