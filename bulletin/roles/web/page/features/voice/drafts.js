// @ts-check
// The composer's bar for a voice message. Unlike other attachments, it is uploaded only when it is sent.

import { CLOSE, element, find, icon } from '../../basics/dom.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { size } from '../../model/files.js';
import { durationInName, formatDuration } from '../../model/recordings.js';
import { DRAWINGS } from '../../widgets/drawings.js';
import { audioPlayer, pauseAudio } from '../../widgets/posts/audio-player.js';
import { RecordingFailed, durationLimit, record } from './recorder.js';
import { say } from './sentences.js';

const TICK_MS = 200;

/**
 * @typedef {object} Hooks
 * @property {() => string} draft Names the open draft.
 * @property {() => number | undefined} bytesMax
 * @property {(file: File) => boolean} attach Adds a file to the open draft, if that has room.
 * @property {() => void} submit
 * @property {() => void} focus
 *
 * @typedef {object} VoiceDraft
 * @property {HTMLElement} bar
 * @property {HTMLElement} status
 * @property {AbortController} stopper
 * @property {boolean} [hasStarted]
 * @property {File} [file] Set once the recording has ended.
 * @property {boolean} [sendsWhenStopped]
 */

/** @type {(title: string, drawing: string, onclick: () => void) => HTMLElement} */
const discardButton = (title, drawing, onclick) =>
  element('button', { type: 'button', className: 'plain icon discard', title, onclick }, icon(drawing));

export class VoiceDrafts {
  /** @type {Map<string, VoiceDraft>} At most one for each of the composer's drafts. */
  #all = new Map();
  #slot = /** @type {HTMLElement} */ (find('voice'));

  /** @param {Hooks} hooks */
  constructor(hooks) {
    this.hooks = hooks;
    addEventListener('beforeunload', (event) => this.#all.size && event.preventDefault());
  }

  #current = () => this.#all.get(this.hooks.draft());

  /** Shows the open draft's recording, and stops any other. */
  show() {
    const current = this.#current();
    for (const voice of this.#all.values()) if (voice !== current) voice.stopper.abort();
    if (!current?.bar.isConnected) this.#slot.replaceChildren(...(current ? [current.bar] : []));
  }

  /** @type {(from: string, to: string) => void} */
  move = (from, to) => {
    const voice = this.#all.get(from);
    if (voice && !this.#all.has(to)) this.#all.set(to, voice).delete(from);
  };

  async start() {
    if (this.#current()) return;
    pauseAudio();
    const stopper = new AbortController();
    const status = element('p', { role: 'status' }, say('asking'));
    const clock = element('span', { role: 'timer' });
    const stop = element('button', { type: 'button', className: 'stop', hidden: true }, say('stop'));
    stop.onclick = () => stopper.abort();
    const discard = discardButton(say('discard'), DRAWINGS.delete, () => this.#remove(voice));
    discard.classList.add('danger');
    const bar = element('div', { role: 'group', 'aria-label': say('title') }, discard, status, clock, stop);
    /** @type {VoiceDraft} */
    const voice = { bar, status, stopper };
    this.#all.set(this.hooks.draft(), voice);
    this.show();
    discard.focus();

    const secondsMax = durationLimit(this.hooks.bytesMax());
    const length = formatDuration(secondsMax);
    let timer;
    const started = () => {
      const startedAt = performance.now();
      const tick = () => {
        clock.textContent = `${formatDuration((performance.now() - startedAt) / 1000)} / ${length}`;
        // Never record unseen: an edit or an archived channel hides the bar.
        if (!bar.offsetParent) stopper.abort();
      };
      timer = setInterval(tick, TICK_MS);
      tick();
      voice.hasStarted = true;
      bar.className = 'recording';
      status.textContent = say('recording');
      stop.hidden = false;
      if (document.activeElement === discard) stop.focus();
    };
    try {
      const file = await record({ signal: stopper.signal, secondsMax, started });
      if (file) this.#review(voice, file, durationInName(file.name) < secondsMax ? '' : length);
      else this.#remove(voice);
    } catch (error) {
      const isShown = bar.isConnected;
      this.#remove(voice);
      if (!(error instanceof RecordingFailed)) throw error;
      if (isShown) this.#explain(error.message);
    } finally {
      clearInterval(timer);
    }
  }

  /** @type {(voice: VoiceDraft, file: File, reachedLimit: string) => void} */
  #review = (voice, file, reachedLimit) => {
    if (![...this.#all.values()].includes(voice)) return; // discarded
    const { bar, status } = voice;
    const hadFocus = bar.contains(document.activeElement);
    const audio = element('audio', { preload: 'none', src: URL.createObjectURL(file) });
    const player = audioPlayer(audio, file.name);
    voice.file = file;
    bar.className = 'recorded';
    while (status.nextSibling) status.nextSibling.remove();
    status.before(player);
    status.textContent = reachedLimit && say('atLimit', { length: reachedLimit });
    if (hadFocus) player.querySelector('button')?.focus();
    if (voice.sendsWhenStopped && bar.offsetParent) this.hooks.submit();
  };

  /** @param {string} problem */
  #explain(problem) {
    const close = discardButton(sayCommon('close'), CLOSE, () => {
      this.show();
      this.hooks.focus();
    });
    const message = element('p', { className: 'error', role: 'alert' }, problem);
    this.#slot.replaceChildren(element('div', {}, close, message));
  }

  /**
   * Turns the open draft's recording, if any, into an attachment, and returns whether the post can be sent.
   * A running recording is stopped first, and then submits the post.
   */
  attach() {
    const voice = this.#current();
    const bytesMax = this.hooks.bytesMax() ?? Infinity;
    if (!voice) {
      this.show(); // dismisses an error
    } else if (voice.hasStarted && !voice.file) {
      voice.sendsWhenStopped = true;
      voice.stopper.abort();
    } else if (voice.file && voice.file.size > bytesMax) {
      voice.status.textContent = say('tooLarge', { size: size(bytesMax) });
    } else if (!voice.file || this.hooks.attach(voice.file)) {
      this.#remove(voice);
    }
    return !this.#current();
  }

  /** @param {VoiceDraft} voice */
  #remove(voice) {
    voice.stopper.abort();
    for (const [draft, each] of this.#all) if (each === voice) this.#all.delete(draft);
    for (const audio of voice.bar.querySelectorAll('audio')) {
      URL.revokeObjectURL(audio.src);
      audio.removeAttribute('src'); // else a pending load would request the revoked URL
    }
    if (voice.bar.contains(document.activeElement)) this.hooks.focus();
    voice.bar.remove();
  }
}
