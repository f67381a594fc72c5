// Files that people choose, drop or paste. They go to the board while their owner still writes.

import { pause } from '../../api/ask.js';
import { cancelUpload, upload } from '../../api/upload.js';
import { CLOSE, FILE, arrange, element, find, icon } from '../../basics/dom.js';
import { say } from '../../basics/sentences.js';
import { size } from '../../model/files.js';
import { speak } from '../../widgets/attention.js';
import { reason } from '../../widgets/question.js';
import { toast } from '../../widgets/toast.js';
import { prepare } from './prepare.js';

const MOST = 20; // files of a post
const CANCEL_WAIT = 5; // seconds at most that the next upload waits for a cancellation

export class Attachments {
  /** here() is the open conversation. Each has its own files. changed() is called after the person did something with them. */
  constructor(user, here, changed) {
    Object.assign(this, { user, here, changed });
    this.all = []; // {key, place, file, whole, share, …}; `sent` is there when the board has the file, `question` while it waits for consent
    this.posted = new Map(); // id: the item of a file whose post the board has not confirmed yet
    this.count = 0;
    this.problem = '';
    this.waiting = new Map(); // conversation: {text, then}, the post that goes out when its files are up
    this.queue = Promise.resolve();
    this.cancelling = Promise.resolve();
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
    addEventListener('pagehide', (event) => event.persisted || this.all.forEach((item) => this.#cancel(item)));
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

  #item = (place, file, isPhoto = false) => ({ key: `${++this.count}`, place, file, isPhoto, whole: find('whole').checked, share: 0 });

  add(files, place = this.here()) {
    if (place === this.here() && !find('editing').hidden) {
      toast(say('noFilesInEdit'));
      return;
    }
    this.waiting.delete(place); // these files were not there when the person pressed Send
    const room = MOST - this.#of(place).length;
    this.all.push(...files.slice(0, room).map((file) => this.#item(place, file)));
    this.problem = files.length > room ? say('tooManyFiles', { count: MOST }) : '';
    this.#send();
    this.show();
    this.changed();
  }

  /** The files of a post that the board refused. `expired`: it has dropped one of them, so all that this page can still read are uploaded again. */
  giveBack(place, files, expired) {
    this.waiting.delete(place); // the refused post must not go out with the next one
    for (const sent of files) {
      const item = this.posted.get(sent.id) ?? { ...this.#item(place, { name: sent.nome, size: sent.tamanho }), share: 1, id: sent.id, sent };
      if (expired) this.#cancel(item);
      if (!expired) this.all.push(item);
      else if (item.file instanceof File) this.all.push({ ...item, share: 0, id: undefined, sent: undefined });
    }
    this.forget(files);
    this.#send();
    this.show();
  }

  move(from, to) {
    for (const item of this.#of(from)) item.place = to;
  }

  /** The board has answered the post of these files. */
  forget(files) {
    for (const { id } of files) this.posted.delete(id);
  }

  /** One file after the other, so that the first ones arrive soon. */
  #send() {
    this.queue = this.queue.then(async () => {
      const item = this.all.find((each) => !each.sent && !each.problem && !each.question);
      if (!item) return;
      try {
        const { content, about, preview, isPhoto, uncleaned } = await prepare(item.file, item.whole);
        Object.assign(item, { preview, isPhoto });
        if (uncleaned && !item.consented) item.question = say(uncleaned === 'video' ? 'videoHasLocation' : 'photoNotCleaned');
        this.show();
        if (!item.question) await this.#upload(item, content, about);
      } catch (error) {
        item.problem = error instanceof DOMException ? say('unreadableFile') : this.#problem(error);
        this.waiting.delete(item.place); // the person decides what to do without this file
      }
      if (item.problem || !this.all.includes(item)) this.#cancel(item);
      this.#send();
      this.show();
      this.#finish(item.place);
    });
  }

  async #upload(item, content, about) {
    await this.cancelling; // this file may need the space of one that was removed
    const id = await upload(this.user, content, {
      wanted: () => this.all.includes(item),
      started: (begun) => (item.id = begun),
      told: (share) => {
        Object.assign(item, { share, state: '' });
        this.show();
      },
      delayed: ({ code }) => {
        item.state = say(code === 'disco_cheio' ? 'diskFull' : 'waitingForBoard');
        this.show();
      },
    });
    if (id) item.sent = { id, ...about, tamanho: content.size };
  }

  #cancel({ id }) {
    if (id) this.cancelling = Promise.all([this.cancelling, Promise.race([cancelUpload(this.user, id), pause(CANCEL_WAIT)])]);
  }

  /** An upload in progress is cancelled by #send() instead, after its current piece: that might arrive after the cancellation. */
  #discard(item) {
    if (item.sent) this.#cancel(item);
  }

  #consent(item) {
    Object.assign(item, { question: '', consented: true });
    this.#send();
    this.show();
    this.changed();
  }

  #problem = (error) => (error.code === 'grande_demais' ? say('fileTooLarge') : reason(error));

  #remove(item) {
    this.#discard(item);
    this.all = this.all.filter((each) => each !== item);
    this.waiting.delete(item.place); // the person may have changed the plan
    this.show();
    this.changed();
  }

  /** Photos as they are, or smaller: those that are there begin anew. */
  #startAgain() {
    const again = ({ place, file, isPhoto, sent, id }) => file instanceof File && (isPhoto || !(sent || id)) && place === this.here();
    for (const item of this.all.filter(again)) this.#discard(item);
    this.all = this.all.map((item) => (again(item) ? this.#item(item.place, item.file, item.isPhoto) : item));
    this.#send();
    this.show();
  }

  /** Calls then(files) when all files of a conversation are up. `text` goes out with them. */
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
    if (!then || items.some(({ sent, problem }) => !sent && !problem)) return;
    this.waiting.delete(place);
    this.all = this.all.filter((each) => each.place !== place);
    for (const item of items) if (item.sent) this.posted.set(item.sent.id, item);
    this.show();
    then(items.filter(({ sent }) => sent).map(({ sent }) => sent));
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
      about.lastElementChild.textContent = item.problem || item.question || item.state || size(item.file.size);
      row.classList.toggle('failed', Boolean(item.problem));
      progress.hidden = Boolean(item.sent || item.problem || item.question);
      progress.value = item.share;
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
