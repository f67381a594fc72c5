// @ts-check
// A draft's attachment. It has a version for each way of sending, and uploads the one that its draft needs.

import { Refused, random } from '../../api/ask.js';
import { say } from '../../basics/sentences.js';
import { size } from '../../model/files.js';

/**
 * @typedef {import('./draft.js').Draft} Draft
 * @typedef {'photoNotCleaned' | 'videoHasLocation' | 'fileNamesAuthor' | 'recordingIdentifies'} Risk
 *   What a file can reveal, as the key of the sentence that says so.
 *
 * @typedef {object} Version
 * @property {Blob} content Versions with the same bytes share the object, and therefore the upload.
 * @property {{nome: string, tipo?: string, largura?: number, altura?: number}} about Its entry in the post.
 * @property {Risk} [risk] It is sent only with the user's consent.
 *
 * @typedef {object} Prepared
 * @property {Version} named
 * @property {Version} anonymous
 * @property {Version} [original] Only a photo with metadata has one.
 * @property {HTMLCanvasElement} [preview]
 *
 * @typedef {{key: string, about: Attachment, content?: Blob, error?: unknown}} FileUpload
 *
 * @typedef {object} Services
 * @property {import('./uploads.js').Uploads} uploads
 * @property {(file: File) => Promise<Prepared>} prepare
 * @property {() => number | undefined} bytesMax
 * @property {(file: DraftFile) => void} progressed Called when a preparation or an upload has ended.
 */

export class DraftFile {
  key = random(16);
  description = '';
  /** @type {Prepared | undefined} */
  prepared;
  /** @type {FileUpload | undefined} */
  upload;
  /** @type {Set<Risk | undefined>} The risks that the user has accepted. */
  accepted = new Set();
  /** @type {unknown} */
  #readError;

  /**
   * @param {Services} services
   * @param {{name: string, size: number}} label
   */
  constructor(services, label) {
    this.services = services;
    this.label = label;
  }

  /**
   * @param {Services} services
   * @param {File} file The user has chosen, dropped, pasted or recorded it.
   */
  static chosen(services, file) {
    return new DraftFile(services, file).#prepareWith(services.prepare(file));
  }

  /**
   * Takes over an attachment of a post that was refused or cancelled.
   * @param {Services} services
   * @param {FileUpload} upload Without an id, the file is uploaded again.
   * @param {boolean} wasAnonymous
   */
  static returned(services, upload, wasAnonymous) {
    const { key, about } = upload;
    const file = new DraftFile(services, { name: about.nome, size: about.tamanho });
    file.upload = upload;
    file.description = about.descricao ?? '';
    return file.#prepareWith(services.uploads.content(key).then(async (kept) => {
      if (!kept && !about.id) throw new Refused({ description: say('fileNotKept') });
      const named = { about, content: new File(kept ? [kept] : [], about.nome, { type: about.tipo }) };
      if (about.id) upload.content = named.content; // so that `syncUpload` keeps the finished upload
      if (wasAnonymous) return { named, anonymous: named }; // already stripped, or consented to
      if (!kept) return { named, anonymous: { ...named, risk: 'fileNamesAuthor' } };
      return { named, anonymous: (await services.prepare(named.content)).anonymous };
    }));
  }

  /** @param {Promise<Prepared>} preparation */
  #prepareWith(preparation) {
    preparation.then((prepared) => (this.prepared = prepared), (error) => (this.#readError = error))
      .then(() => this.services.progressed(this));
    return this;
  }

  /** Why it can't be sent, if so. */
  get error() {
    return this.#readError ?? this.upload?.error;
  }

  /** @param {Draft} draft */
  #versionFor({ audience, sendsOriginals }) {
    if (audience === 'anonymous') return this.prepared?.anonymous;
    return (sendsOriginals && this.prepared?.original) || this.prepared?.named;
  }

  /** @param {Draft} draft Returns the risk that waits for the user's consent, if any. */
  riskFor(draft) {
    const risk = this.#versionFor(draft)?.risk;
    return this.error || this.accepted.has(risk) ? undefined : risk;
  }

  /** @param {Draft} draft Returns the upload that may go out with it, if any. It may still be running. */
  uploadFor(draft) {
    const isRightVersion = this.prepared && this.upload?.content === this.#versionFor(draft)?.content;
    return isRightVersion && !this.error && !this.riskFor(draft) ? this.upload : undefined;
  }

  /** @param {Draft} draft Starts the upload of the version that it needs, and cancels that of another. */
  syncUpload(draft) {
    const version = this.#versionFor(draft);
    if (!version || this.upload?.content === version.content) return;
    this.cancelUpload();
    const { content } = version;
    const { uploads, bytesMax, progressed } = this.services;
    const about = /** @type {Attachment} */ ({ ...version.about, tamanho: content.size, id: '' });
    /** @type {FileUpload} */
    const upload = { key: random(16), about, content };
    if (content.size > (bytesMax() ?? Infinity)) {
      const description = say('fileTooLarge', { size: size(bytesMax()) });
      this.upload = { ...upload, error: new Refused({ description }) };
    } else if (!this.riskFor(draft)) {
      this.upload = upload;
      uploads.start(upload.key, content).done
        .then((id) => (about.id = id ?? ''), (error) => (upload.error = error))
        .then(() => progressed(this));
    }
  }

  cancelUpload() {
    if (this.upload) this.services.uploads.cancel(this.upload.key);
    this.upload = undefined;
  }
}
