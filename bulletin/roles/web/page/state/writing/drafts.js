// @ts-check
// Drafts. Each tab has its own, so that two tabs can write in one conversation.
// A tab that is closed leaves them to the next one that opens the conversation.
// A draft is named by its place: see model/places.js.

import { random } from '../../api/ask.js';
import { local, session } from '../../basics/storage.js';
import { placeKey } from '../../model/places.js';
import { splitTitle } from '../../model/questions.js';
import { DraftFile } from './draft-file.js';
import { DraftStorage } from './draft-storage.js';
import {
  BLANK, hasContent, hasText, isQuestion, isSame, merge, narrowest, referenceTo, toEntry,
} from './draft.js';

/**
 * @typedef {import('./draft.js').Draft} Draft
 * @typedef {import('./outbox.js').NewPost} NewPost
 * @typedef {import('./draft-storage.js').Storage} Storage
 *
 * @typedef {object} Hooks
 * @property {(place: string) => boolean} isThreaded Whether a place is a list of threads.
 * @property {(place: string) => Promise<import('./draft.js').Staff | undefined>} findStaff Gives nothing if
 *   they can't be reached.
 * @property {(entry: NewPost, draft: Draft, place: string) => void} send Puts a post into the outbox.
 * @property {(place: string) => void} changed The draft must be shown again, if it is open.
 */

export class Drafts {
  /** @type {Map<string, Draft>} */
  #all = new Map();
  /** @type {Map<string, {isFindingStaff?: boolean}>} The drafts that go out once they are ready. */
  #waiting = new Map();
  /** @type {Set<string>} The drafts whose send was cancelled by a change. */
  #cancelled = new Set();
  /** @type {Set<string>} The drafts whose text this tab has left to others, and takes back if it survives. */
  #left = new Set();

  /**
   * @param {string} user
   * @param {Hooks & Omit<import('./draft-file.js').Services, 'progressed'>} hooks
   * @param {{session: Storage, local: Storage}} storages
   */
  constructor(user, hooks, storages = { session, local }) {
    this.user = user;
    this.hooks = hooks;
    this.own = new DraftStorage(storages.session, user);
    this.shared = new DraftStorage(storages.local, user);
    this.fileServices = { ...hooks, progressed: this.#progressed };
  }

  /** @type {(place: string) => Draft} */
  get = (place) => this.#all.get(place) ?? this.own.read(place);

  files = () => [...this.#all.values()].flatMap(({ files }) => files);

  /** @param {string} place */
  isWaiting = (place) => this.#waiting.has(place);

  /** @param {string} place */
  wasCancelled = (place) => this.#cancelled.has(place);

  /** @param {string} place */
  isLeft = (place) => this.#left.has(place);

  /** @param {string} place */
  isQuestion = (place) => isQuestion(this.get(place), place, this.hooks.isThreaded(place));

  /**
   * Changes a draft. If it was waiting to be sent, the send is cancelled.
   * @param {string} place
   * @param {Partial<Draft>} changes
   */
  update(place, changes) {
    const before = this.get(place);
    const draft = { ...before, ...changes };
    draft.sendsOriginals &&= draft.files.length > 0;
    if (!isSame(before, draft) && this.#waiting.delete(place)) this.#cancelled.add(place);
    if (!hasContent(draft)) this.#cancelled.delete(place);
    this.#all.set(place, draft);
    this.own.write(place, draft);
    for (const file of draft.files) file.syncUpload(draft);
    this.hooks.changed(place);
  }

  /**
   * Puts another draft before the one that a place has.
   * @param {string} place
   * @param {Partial<Draft>} earlier
   */
  prepend(place, earlier) {
    this.update(place, merge({ ...BLANK, ...earlier }, this.get(place)));
  }

  /** @type {(from: string, to: string) => void} */
  move = (from, to) => {
    const draft = this.get(from);
    this.update(from, BLANK);
    this.prepend(to, draft);
  };

  // Audiences and replies

  /** @param {string} place Returns where all tabs keep the audience with which a new question begins. */
  #defaultKey = (place) => `audience/${encodeURIComponent(this.user)}/${place}`;

  /** @param {string} place */
  #defaultAudience = (place) =>
    (this.hooks.isThreaded(place) ? narrowest(this.shared.storage.get(this.#defaultKey(place))) : 'named');

  /** @type {(place: string, audience: import('./draft.js').Audience) => void} */
  chooseAudience = (place, audience) => {
    // The choice of the staff holds for one question.
    if (audience !== 'staff') this.shared.storage.set(this.#defaultKey(place), audience);
    this.update(place, { audience });
  };

  /** @type {(place: string, answered?: Post) => void} Without a post, the draft stops being a reply. */
  replyTo = (place, answered) => {
    const draft = this.get(place);
    const audience = hasContent(draft) ? draft.audience : this.#defaultAudience(place);
    this.update(place, { answered, audience });
  };

  /** Ends all replies, because the numbers of their posts are no longer valid. */
  forgetPosts() {
    for (const place of this.own.places()) this.replyTo(place, undefined);
    for (const place of this.shared.places()) {
      this.shared.write(place, { ...this.shared.read(place), answered: undefined });
    }
  }

  // Attachments

  /** @type {(place: string, files: File[]) => void} */
  attach = (place, files) => {
    const added = files.map((file) => DraftFile.chosen(this.fileServices, file));
    this.update(place, { files: [...this.get(place).files, ...added] });
  };

  /** @type {(place: string, file: DraftFile) => void} */
  detach = (place, file) => {
    file.cancelUpload();
    this.update(place, { files: this.get(place).files.filter((each) => each !== file) });
  };

  /** @type {(place: string, file: DraftFile) => void} Accepts the risk that the file has in the draft now. */
  consent = (place, file) => {
    file.accepted.add(file.riskFor(this.get(place)));
    this.#progressed(file);
  };

  /** @param {DraftFile} file Its upload has failed. */
  retry(file) {
    file.cancelUpload();
    this.#progressed(file);
  }

  /** @param {DraftFile} file It was prepared, uploaded or consented to, or has failed. */
  #progressed = (file) => {
    for (const [place, draft] of this.#all) {
      if (!draft.files.includes(file)) continue;
      file.syncUpload(draft);
      this.#sendIfReady(place);
    }
  };

  // Sending

  /** @param {string} place Sends its draft once the attachments are ready, unless it changes before that. */
  send(place) {
    const { title, text, files } = this.get(place);
    if (!(title + text).trim() && !files.length) return;
    this.#cancelled.delete(place);
    if (!this.#waiting.has(place)) this.#waiting.set(place, {});
    this.#sendIfReady(place);
  }

  /** @param {string} place */
  async #sendIfReady(place) {
    this.hooks.changed(place);
    const [draft, wait] = [this.get(place), this.#waiting.get(place)];
    if (!wait || wait.isFindingStaff) return;
    const isReady = () => draft.files.every((file) => file.uploadFor(draft));
    if (!isReady()) return;
    wait.isFindingStaff = draft.audience === 'staff';
    const staff = wait.isFindingStaff ? await this.hooks.findStaff(place) : undefined;
    if (this.#waiting.get(place) !== wait) return; // the draft changed meanwhile
    this.#waiting.delete(place);
    // An upload may have failed while the staff were looked up.
    if (!isReady() || (wait.isFindingStaff && !staff)) return this.hooks.changed(place);
    const entry = toEntry(draft, { place, user: this.user, staff });
    this.update(place, { ...BLANK, audience: this.#defaultAudience(place) });
    this.hooks.send(entry, draft, place);
  }

  /**
   * Returns a post that was refused or cancelled to the draft of its place.
   * @param {NewPost} entry
   * @param {{answered?: Post, haveFilesExpired?: boolean}} options
   */
  takeBack(entry, { answered, haveFilesExpired }) {
    const { isAnonymous = false, uploads = [], outcome = '' } = entry;
    const place = placeKey(entry.to, entry.chain);
    const hasTitle = !entry.reply && (isAnonymous || this.hooks.isThreaded(place));
    const [title, text] = hasTitle ? splitTitle(entry.text) : ['', entry.text];
    const files = (entry.files ?? []).map((about, index) => {
      const id = haveFilesExpired ? '' : about.id;
      const upload = { key: uploads[index] ?? random(16), about: { ...about, id } };
      return DraftFile.returned(this.fileServices, upload, isAnonymous);
    });
    const audience = isAnonymous ? 'anonymous' : 'named';
    this.prepend(place, { title, text, files, answered, audience, outcome });
  }

  // Other tabs

  /** @param {string} place Unless this tab has a draft there, it takes the one that a tab has left. */
  open(place) {
    if (this.isLeft(place)) return this.#adopt(place);
    const draft = this.get(place);
    if (hasContent(draft)) return;
    // The default is never 'staff', so it would undo that choice.
    if (draft.audience !== 'staff') this.update(place, { audience: this.#defaultAudience(place) });
    this.#adopt(place);
  }

  /** @param {string} place Moves the draft that was left there from the shared storage into this tab. */
  #adopt(place) {
    const left = this.shared.read(place);
    this.shared.write(place, BLANK);
    this.#left.delete(place);
    // After a reload, this tab still has the answered post's content.
    const hasAnswered = left.answered?.clock === this.get(place).answered?.clock;
    this.prepend(place, hasAnswered ? { ...left, answered: undefined } : left);
  }

  /**
   * Moves the texts to where they outlast this tab. The content of the post that a draft replies to stays in
   * the tab, since nothing would remove its copy after a deletion.
   * @param {{keepsWaiting: boolean}} options Whether the page still runs, and can send the drafts that wait.
   */
  leave({ keepsWaiting }) {
    for (const place of this.own.places()) {
      const draft = this.get(place);
      const needsUser = draft.files.some((file) => file.error || file.riskFor(draft));
      const goesOutUnattended = keepsWaiting && this.isWaiting(place) && !needsUser;
      if (!hasText(draft) || goesOutUnattended) continue;
      const { title, text, audience, outcome } = draft;
      const answered = draft.answered && referenceTo(draft.answered);
      const before = this.shared.read(place);
      if (this.shared.write(place, merge(before, { ...BLANK, title, text, audience, outcome, answered }))) {
        this.#left.add(place);
        this.#waiting.delete(place); // else the update would count as the user's change
        this.update(place, { title: '', text: '' });
      } else this.shared.write(place, before); // the storage is full or blocked
    }
  }

  /** Undoes `leave`, except for the texts that another tab has taken. */
  comeBack() {
    for (const place of this.#left) this.#adopt(place);
  }
}
