// @ts-check
// This tab's uploads, one after the other. The content of those in the outbox is also kept in IndexedDB.

import { pause } from '../../api/ask.js';
import { cancelUpload, upload } from '../../api/upload.js';
import { database } from '../../basics/database.js';

const PREFIX = 'upload/';
const CANCEL_WAIT_SECONDS = 5; // at most this long, the next upload waits for a cancellation

/**
 * @typedef {object} Upload
 * @property {Blob} content
 * @property {number} share How much of it the board has, from 0 to 1.
 * @property {{code?: ErrorCode} | null} delay The error after which it waits for a retry.
 * @property {string} [id] The board's name for it, from the first piece on.
 * @property {boolean} [isComplete]
 * @property {boolean} [isVolatile] The browser has not stored it.
 * @property {Promise<string | null>} done Gives its id, or null if it was cancelled.
 */

export class Uploads {
  /** @type {Map<string, Upload>} By a random key. */
  all = new Map();
  /** @type {(() => void)[]} Called when any of them progresses. */
  listeners = [];
  /** @type {(reply: {quota?: number}) => void} Gets the board's reply to the last piece of each file. */
  onStored = () => {};
  /** @type {Promise<unknown>} */
  #queue = Promise.resolve();
  /** @type {Promise<unknown>} */
  #cancelling = Promise.resolve();

  /** @param {string} user */
  constructor(user) {
    this.user = user;
  }

  /** @type {(key: string, content: Blob) => Upload} */
  start = (key, content) => {
    /** @type {Upload} */
    const job = { content, share: 0, delay: null, done: this.#queue.then(() => this.#run(key, job)) };
    this.#queue = Promise.allSettled([job.done]); // a failure is its caller's
    this.all.set(key, job);
    queueMicrotask(() => this.#update(job, {})); // a restored post can now show its picture
    return job;
  };

  /** @type {(key: string, job: Upload) => Promise<string | null>} */
  #run = async (key, job) => {
    await this.#cancelling; // this file may need the space of one that was removed
    try {
      const id = await upload(this.user, job.content, {
        wanted: () => this.all.get(key) === job,
        started: (/** @type {string} */ begun) => (job.id = begun),
        told: (/** @type {number} */ share, /** @type {{quota?: number}} */ reply) => {
          if (share === 1) this.onStored(reply);
          this.#update(job, { share, delay: null });
        },
        delayed: (/** @type {{code?: ErrorCode}} */ delay) => this.#update(job, { delay }),
      });
      job.isComplete = Boolean(id);
      return id;
    } finally {
      if (!job.isComplete) this.freeOnBoard(job.id);
    }
  };

  /** @type {(job: Upload, changes: Partial<Upload>) => void} */
  #update = (job, changes) => {
    Object.assign(job, changes);
    for (const listener of this.listeners) listener();
  };

  /** @param {string} key Makes its content outlast the tab, if the browser has room for it. */
  async persist(key) {
    const job = this.all.get(key);
    if (job) this.#update(job, { isVolatile: !(await database.set(PREFIX + key, job.content)) });
  }

  /** @type {(key: string) => Promise<Blob | undefined>} */
  content = async (key) => this.all.get(key)?.content ?? database.get(PREFIX + key);

  /**
   * @param {string} key A running upload frees its space after its current piece, which might arrive later.
   */
  cancel(key) {
    const job = this.all.get(key);
    if (job?.isComplete) this.freeOnBoard(job.id);
    this.forget(key);
  }

  /** @param {string} key */
  forget(key) {
    this.all.delete(key);
    database.remove(PREFIX + key);
  }

  /** @param {() => string[]} needed Removes the other stored files, such as those of a previous user. */
  async sweep(needed) {
    for (const key of await database.keys()) {
      if (key.startsWith(PREFIX) && !needed().includes(key.slice(PREFIX.length))) await database.remove(key);
    }
  }

  /** @param {string} [id] */
  freeOnBoard(id) {
    const freed = id && Promise.race([cancelUpload(this.user, id), pause(CANCEL_WAIT_SECONDS)]);
    this.#cancelling = Promise.all([this.#cancelling, freed]);
  }
}
