// Files that people choose, drop or paste. They go to the board while their owner still writes.

import { CLOSE, FILE, arrange, element, find, icon, patch } from '../../basics/dom.js';
import { FILES_PER_POST as MOST } from '../../basics/limits.js';
import { say } from '../../basics/sentences.js';
import { size } from '../../model/files.js';
import { speak } from '../../widgets/attention.js';
import { orOfferReload } from '../../widgets/lazy.js';
import { reason } from '../../widgets/question.js';
import { toast } from '../../widgets/toast.js';
import { explainDelay } from '../conversation/upload-state.js';
import { say as sayOfChanges } from './sentences.js';

export class Attachments {
  /** here() is the open conversation. Each has its own files. changed() is called after the person did something with them. */
  constructor({ board, outbox: { uploads } }, drafts, here, changed) {
    Object.assign(this, { board, uploads, drafts, here, changed });
    this.problem = '';
    uploads.listeners.push(() => here() && this.show());
    uploads.onStored = (reply) => {
      if (reply.quota) import('./quota-notice.js').then((module) => module.warnOfQuota(reply), console.warn);
      else find('quota-notice')?.remove();
    };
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
    find('whole').onchange = () => drafts.update(here(), { sendsOriginals: find('whole').checked });
    find('composer').addEventListener('paste', (event) => this.#paste(event));
    this.#takeDrops(find('conversation'));
    addEventListener('beforeunload', (event) => drafts.files().length && event.preventDefault());
    addEventListener('pagehide', (event) => {
      const isLost = ([key, { isComplete }]) =>
        !isComplete || drafts.files().some(({ upload }) => upload?.key === key);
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

  /** Returns whether all of them were added. */
  add(files, place = this.here()) {
    if (place === this.here() && !find('editing').hidden) {
      toast(say('noFilesInEdit'));
      return false;
    }
    const room = Math.max(0, MOST - this.drafts.get(place).files.length);
    this.problem = files.length > room ? say('tooManyFiles', { count: MOST }) : '';
    const added = files.slice(0, room);
    this.drafts.attach(place, added);
    if (added.length) speak(sayOfChanges('attached', { names: added.map(({ name }) => name).join(', ') }));
    this.changed();
    return files.length <= room;
  }

  #consent(item) {
    this.drafts.consent(this.here(), item);
    this.changed();
  }

  #retry(item) {
    this.drafts.retry(item);
    this.changed();
  }

  async #describe(item) {
    const module = await orOfferReload(import('./description.js'));
    module?.askDescription(item, () => this.show());
  }

  #remove(item) {
    this.drafts.detach(this.here(), item);
    speak(sayOfChanges('removed', { name: item.label.name }));
    this.changed();
  }

  /** Says why the open draft has not been sent, if the user has tried. */
  #state(draft) {
    if (this.drafts.wasCancelled(this.here())) return say('sendCancelled');
    if (!this.drafts.isWaiting(this.here())) return draft.files.length >= MOST ? this.problem : '';
    if (draft.files.some(({ error }) => error)) return say('fileFailed');
    if (draft.files.some((item) => item.riskFor(draft))) return say('answerFirst');
    return draft.files.some(({ prepared, error }) => !prepared && !error) ? say('sendsLater') : '';
  }

  show() {
    const draft = this.drafts.get(this.here());
    const items = draft.files;
    patch(find('attached'), { hidden: !items.length });
    const [line, state] = [find('attached-state'), this.#state(draft)];
    const isNewState = line.textContent !== state;
    if (isNewState) line.textContent = state; // else a screen reader would repeat it
    const hasOriginals = draft.audience !== 'anonymous' && items.some(({ prepared }) => prepared?.original);
    patch(find('whole').parentElement, { hidden: !hasOriginals });
    find('whole').checked = draft.sendsOriginals;
    arrange(find('attached').querySelector('ul'), items, (item) => this.#row(item), (row, item) => {
      const [sign, about, progress, consent, retry, describe] = row.children;
      const { error, label, upload } = item;
      const [preview, risk] = [item.prepared?.preview, item.riskFor(draft)];
      const job = this.uploads.all.get(upload?.key);
      const problem = error && (error instanceof DOMException ? say('unreadableFile') : reason(error));
      const question = risk && say(risk);
      if (preview && !sign.contains(preview)) sign.replaceChildren(preview);
      if (question && consent.hidden) speak(`${label.name}: ${question}`);
      if (problem && !row.matches('.failed')) speak(`${label.name}: ${problem}`);
      consent.hidden = !question;
      retry.hidden = error?.code !== 'sem_espaco';
      if (!retry.hidden) find('quota-notice')?.remove(); // the refusal says the same
      row.classList.toggle('asking', Boolean(question));
      about.lastElementChild.textContent =
        problem || question || explainDelay(job) || item.description || size(label.size);
      describe.hidden = Boolean(problem || question);
      row.classList.toggle('failed', Boolean(problem));
      progress.hidden = Boolean(upload?.about.id || problem || question);
      progress.value = job?.share ?? 0;
    });
    // On a phone, the list has room for only three files.
    const asking = find('attached').querySelector('.asking, .failed');
    if (asking !== this.firstAsking || isNewState) asking?.scrollIntoView({ block: 'nearest' });
    this.firstAsking = asking;
  }

  #row = (item) => element('li', {},
    element('span', { className: 'sign' }, icon(FILE)),
    element('span', {}, element('bdi', {}, item.label.name), element('small')),
    element('progress', { max: 1, 'aria-label': item.label.name }),
    element('button', { type: 'button', className: 'consent', hidden: true, onclick: () => this.#consent(item) }, say('sendAnyway')),
    element('button', { type: 'button', className: 'retry', hidden: true, onclick: () => this.#retry(item) },
      say('uploadAgain')),
    element('button', { type: 'button', className: 'plain describe', onclick: () => this.#describe(item),
      'aria-label': `${sayOfChanges('describe')} ${item.label.name}` }, sayOfChanges('describe')),
    element('button', { type: 'button', className: 'plain icon', title: say('removeFile'),
      'aria-label': say('removeWho', { name: item.label.name }), onclick: () => this.#remove(item) },
    icon(CLOSE)),
  );
}
