// Files that people choose, drop or paste. They go to the board while their owner still writes.

import { Refused, random } from '../../api/ask.js';
import { CLOSE, FILE, arrange, element, find, icon } from '../../basics/dom.js';
import { say } from '../../basics/sentences.js';
import { size } from '../../model/files.js';
import { speak } from '../../widgets/attention.js';
import { reason } from '../../widgets/question.js';
import { toast } from '../../widgets/toast.js';
import { explainDelay } from '../conversation/upload-state.js';
import { prepare } from './prepare.js';

const MOST = 20; // files of a post

export class Attachments {
  /** here() is the open conversation. Each has its own files. changed() is called after the person did something with them. */
  constructor({ board, outbox: { uploads } }, here, changed) {
    Object.assign(this, { board, uploads, here, changed });
    this.all = []; // {key, place, file, whole, …}; `about` is there once its upload is queued, `question` while it waits for consent
    this.problem = '';
    this.waiting = new Map(); // conversation: {text, then}, the post that goes out when its files are prepared
    this.queue = Promise.resolve();
    uploads.listeners.push(() => this.show());
    const chooser = find('files');
    let chosenFor; // the page may go elsewhere while the file chooser is open
    find('attach').onclick = () => {
      chosenFor = here();
      chooser.click();
    };
    chooser.onchange = () => {
      this.add([...chooser.files], chosenFor);
      chooser.value = ''; // the same one may be chosen again
    };
    find('whole').onchange = () => this.#startAgain();
    find('composer').addEventListener('paste', (event) => this.#paste(event));
    this.#takeDrops(find('conversation'));
    addEventListener('beforeunload', (event) => this.all.length && event.preventDefault());
    addEventListener('pagehide', (event) => {
      const isLost = ([key, { isComplete }]) => !isComplete || this.all.some((item) => item.key === key);
      if (!event.persisted) for (const [, { id }] of [...uploads.all].filter(isLost)) uploads.freeOnBoard(id);
    });
  }

  /** Cells of a spreadsheet come as a text and as its picture: then people want the text. With a file, some systems copy its name. */
  #paste(event) {
    const { files } = event.clipboardData;
    const text = event.clipboardData.getData('text/plain');
    if (!files.length || (text && ![...files].every(({ name }) => text.includes(name)))) return;
    event.preventDefault();
    this.add([...files]);
  }

  #takeDrops(place) {
    const mark = (event, inside) => {
      if (!event.dataTransfer?.types.includes('Files') || find('composer').hidden || place.matches('.archived, .only-reads')) return;
      event.preventDefault();
      place.classList.toggle('dropping', inside);
    };
    place.ondragover = (event) => mark(event, true);
    place.ondragleave = (event) => place.contains(event.relatedTarget) || mark(event, false);
    place.ondrop = (event) => {
      mark(event, false);
      if (event.defaultPrevented) this.add([...event.dataTransfer.files]);
    };
  }

  #of = (place) => this.all.filter((each) => each.place === place);

  #item = (place, file, isPhoto = false) => ({ key: random(16), place, file, isPhoto, whole: find('whole').checked });

  /** Returns whether all of them were added. */
  add(files, place = this.here()) {
    if (place === this.here() && !find('editing').hidden) {
      toast(say('noFilesInEdit'));
      return false;
    }
    this.waiting.delete(place); // these files were not there when the person pressed Send
    const room = MOST - this.#of(place).length;
    this.all.push(...files.slice(0, room).map((file) => this.#item(place, file)));
    this.problem = files.length > room ? say('tooManyFiles', { count: MOST }) : '';
    this.#send();
    this.show();
    this.changed();
    return files.length <= room;
  }

  /** The files of a post that the board refused. `expired`: it has dropped one of them, so all that this page can still read are uploaded again. */
  async giveBack(place, { files = [], uploads: keys = [] }, expired) {
    this.waiting.delete(place); // the refused post must not go out with the next one
    const contents = await Promise.all(keys.map(this.uploads.content));
    files.forEach((about, index) => {
      const item = { ...this.#item(place, { name: about.nome, size: about.tamanho }), about };
      if (about.id && !expired) return this.all.push({ ...item, key: keys[index] ?? item.key });
      this.uploads.cancel(keys[index]);
      this.all.push(item);
      if (contents[index]) this.#upload(item, contents[index], about);
      else item.problem = say('fileNotKept');
    });
    this.show();
  }

  move(from, to) {
    for (const item of this.#of(from)) item.place = to;
  }

  /** One file after the other, since a photo takes much memory. */
  #send() {
    this.queue = this.queue.then(async () => {
      const item = this.all.find((each) => !each.about && !each.problem && !each.question);
      if (!item) return;
      try {
        const { content, about, preview, isPhoto, uncleaned } = await prepare(item.file, item.whole);
        Object.assign(item, { preview, isPhoto });
        const limit = this.board.settings.arquivo_max;
        if (content.size > limit) throw new Refused({ description: say('fileTooLarge', { size: size(limit) }) });
        if (uncleaned && !item.consented) item.question = say(uncleaned === 'video' ? 'videoHasLocation' : 'photoNotCleaned');
        if (!item.question && this.all.includes(item)) this.#upload(item, content, about);
      } catch (error) {
        this.#fail(item, error);
      }
      this.#send();
      this.show();
      this.#finish(item.place);
    });
  }

  #upload(item, content, about) {
    item.about = { ...about, tamanho: content.size, id: '' };
    const { done } = this.uploads.start(item.key, content);
    done.then((id) => (item.about.id = id ?? ''), (error) => this.#fail(item, error)).then(() => this.show());
  }

  #fail(item, error) {
    item.problem = error instanceof DOMException ? say('unreadableFile') : reason(error);
    this.waiting.delete(item.place); // the person decides what to do without this file
  }

  #discard = (item) => this.uploads.cancel(item.key);

  #consent(item) {
    Object.assign(item, { question: '', consented: true });
    this.#send();
    this.show();
    this.changed();
  }

  #remove(item) {
    this.#discard(item);
    this.all = this.all.filter((each) => each !== item);
    this.waiting.delete(item.place); // the person may have changed the plan
    this.show();
    this.changed();
  }

  /** Photos as they are, or smaller: those that are there begin anew. */
  #startAgain() {
    const again = ({ place, file, isPhoto, about }) => file instanceof File && (isPhoto || !about) && place === this.here();
    for (const item of this.all.filter(again)) this.#discard(item);
    this.all = this.all.map((item) => (again(item) ? this.#item(item.place, item.file, item.isPhoto) : item));
    this.#send();
    this.show();
  }

  /** Calls then({files, uploads}) when all files of a conversation are prepared. `text` goes out with them. */
  whenReady(place, text, then) {
    this.waiting.set(place, { text, then });
    this.#finish(place);
    this.show();
  }

  /** A post stops waiting for its files once the person corrects its text. Writing on after it is no correction. */
  draftChanged(place, draft) {
    if (draft.startsWith(this.waiting.get(place)?.text ?? '')) return;
    this.waiting.delete(place);
    this.show();
  }

  #finish(place) {
    const items = this.#of(place);
    const then = this.waiting.get(place)?.then;
    if (!then || items.some(({ about, problem }) => !about && !problem)) return;
    this.waiting.delete(place);
    this.all = this.all.filter((each) => each.place !== place);
    this.show();
    const ready = items.filter(({ problem }) => !problem);
    then(
      ready.length ? { files: ready.map(({ about }) => about), uploads: ready.map(({ key }) => key) } : {},
    );
  }

  any = () => this.#of(this.here()).some(({ problem }) => !problem);

  show() {
    const items = this.#of(this.here());
    find('attached').hidden = !items.length;
    const later = items.some(({ question }) => question) ? 'answerFirst' : 'sendsLater';
    find('attached-state').textContent = this.problem || (this.waiting.has(this.here()) ? say(later) : '');
    find('whole').parentElement.hidden = !items.some(({ isPhoto }) => isPhoto);
    find('whole').checked = items.some(({ isPhoto, whole }) => isPhoto && whole);
    arrange(find('attached').querySelector('ul'), items, (item) => this.#row(item), (row, item) => {
      const [sign, about, progress, consent] = row.children;
      if (item.preview && !sign.contains(item.preview)) sign.replaceChildren(item.preview);
      if (item.question && consent.hidden) speak(`${item.file.name}: ${item.question}`);
      consent.hidden = !item.question;
      row.classList.toggle('asking', Boolean(item.question));
      about.lastElementChild.textContent = item.problem || item.question || explainDelay(this.uploads.all.get(item.key)) || size(item.file.size);
      row.classList.toggle('failed', Boolean(item.problem));
      progress.hidden = Boolean(item.about?.id || item.problem || item.question);
      progress.value = this.uploads.all.get(item.key)?.share ?? 0;
    });
  }

  #row = (item) => element('li', {},
    element('span', { className: 'sign' }, icon(FILE)),
    element('span', {}, element('bdi', {}, item.file.name), element('small')),
    element('progress', { max: 1, 'aria-label': item.file.name }),
    element('button', { type: 'button', className: 'consent', hidden: true, onclick: () => this.#consent(item) }, say('sendAnyway')),
    element('button', { type: 'button', className: 'plain icon', title: say('removeFile'), 'aria-label': say('removeWho', { name: item.file.name }), onclick: () => this.#remove(item) }, icon(CLOSE)),
  );
}
