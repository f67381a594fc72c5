// @ts-check
// The user's posts and changes that the board has not confirmed. They survive a reload and an outage.
//
// Each entry has its own key in the browser's storage, so several tabs can add and remove at the same time.
// Each tab sends all entries, oldest first. The board deduplicates them by their ids.

import { Refused, Unavailable, ignoreRefusal, insist, random, write } from '../../api/ask.js';
import { backOff } from '../../api/backoff.js';
import { local, secretOf } from '../../basics/storage.js';
import { setsState } from '../../model/pending.js';
import { Uploads } from './uploads.js';

/**
 * @typedef {object} NewPost
 * @property {string} to The conversation.
 * @property {string} text
 * @property {Attachment[]} [files] One has an empty id until it is uploaded.
 * @property {string[]} [uploads] For each file, its key in `Uploads`.
 * @property {number} [reply] The post that it answers.
 * @property {number} [chain] The root of the reply chain in which it was written.
 * @property {import('./draft.js').Outcome} [outcome]
 * @property {boolean} [isAnonymous] Its `id` is published, so that is random, and it has a `requestId`.
 *
 * @typedef {{id: string, requestId?: string, time: number, board?: string, mayHaveArrived?: boolean}} Stamp
 * @typedef {NewPost & Stamp} PostEntry
 * @typedef {import('../../model/pending.js').PostChange} PostChange
 * @typedef {{old: string, place: number}} Tick Marks an edit that only ticks or clears a checkbox. `old` is
 *   the post's text before that, and `place` its position in the conversation's history.
 * @typedef {PostChange & Stamp & {name: string, edit?: Edit, follows?: string, tick?: Tick}} ChangeEntry
 *   `follows` is the id of the reply that it was sent with.
 * @typedef {import('./edits.js').Edit} Edit
 * @typedef {PostEntry | ChangeEntry} Entry
 */

/** @param {PostEntry} entry */
export const isUploading = ({ files = [] }) => files.some(({ id }) => !id);

export class Outbox {
  #count = 0;
  /** @type {Promise<void> | null} */
  #sending = null;
  /** @type {Set<string>} The ids of the entries whose files this tab is uploading. */
  #uploading = new Set();

  /**
   * @param {string} user
   * @param {object} hooks For each entry, `sent` or `refused` is called in one tab.
   * @param {(entry: Entry) => Promise<Replies.Amended>} hooks.send
   * @param {(entry: Entry, answer: Replies.Amended) => void} hooks.sent
   * @param {(entry: Entry, error: any) => void} hooks.refused
   */
  constructor(user, hooks) {
    this.user = user;
    this.hooks = hooks;
    this.uploads = new Uploads(user);
    this.prefix = `outbox/${encodeURIComponent(user)}/`;
    /** Anonymous posts are stored under the second one. */
    this.prefixes = [this.prefix, `anonymous-${this.prefix}`];
    const kept = local.get(secretOf(user)) ?? random(24);
    local.set(secretOf(user), kept);
    /** Begins the ids of this browser's posts. */
    this.mark = kept.slice(0, 8);
    /** Goes with each post, and lets this browser change it without a password. */
    this.secret = kept.slice(8);
    this.session = this.mark + random(8);
    // An earlier version may have left entries under this prefix.
    for (const key of local.keys(`waiting/${encodeURIComponent(user)}/`)) {
      const entry = local.get(key);
      local.remove(key);
      if (entry) local.set(key.replace('waiting', 'outbox'), entry);
    }
  }

  /** Returns an id for a request that takes effect once, however often it is sent. */
  newId = () => `${this.session}:${++this.#count}`;

  #unpublished = { session: random(8), count: 0 };
  /** A gap in the ids of the user's named posts would show that they wrote or changed an anonymous one. */
  newUnpublishedId = () => `${this.#unpublished.session}:${++this.#unpublished.count}`;

  /** @type {(entry: {id: string, isAnonymous?: boolean}) => string} */
  #keyOf = ({ id, isAnonymous }) => this.prefixes[isAnonymous ? 1 : 0] + id;

  /** @returns {Entry[]} Oldest first. */
  entries() {
    const keys = this.prefixes.flatMap((prefix) => local.keys(prefix));
    const entries = keys.map((key) => JSON.parse(local.get(key)));
    return entries.filter(Boolean).sort((a, b) => a.time - b.time || (a.id < b.id ? -1 : 1));
  }

  changes = () => this.entries().filter((entry) => 'operation' in entry);

  posts = () => this.entries().filter((entry) => 'to' in entry);

  /**
   * Returns the entries that wait only for the board. An upload holds up the later posts of its conversation.
   * Those hold up later changes of their question's state, which a reply could undo.
   */
  sendable() {
    /** @type {PostEntry[]} */
    const held = [];
    return this.entries().filter((entry) => {
      if (!('to' in entry)) {
        return !setsState(entry)
          || !held.some(({ to, chain }) => to === entry.name && chain === entry.target.seq);
      }
      const isHeld = isUploading(entry) || held.some(({ to }) => to === entry.to);
      if (isHeld) held.push(entry);
      return !isHeld;
    });
  }

  /** Whether closing the page would lose an entry or one of its files. */
  get isVolatile() {
    const keys = this.posts().filter(isUploading).flatMap(({ uploads = [] }) => uploads);
    return this.prefixes.some((prefix) => local.risks(prefix))
      || keys.some((key) => this.uploads.all.get(key)?.isVolatile);
  }

  /** @type {(post: Post) => boolean} */
  isMine = (post) => Boolean(post.id?.startsWith(this.mark));

  /** @param {(NewPost | Omit<ChangeEntry, keyof Stamp>) & {board?: string}} content */
  add(content) {
    const time = Math.max(Date.now(), (this.entries().at(-1)?.time ?? 0) + 1); // the clock may be set back
    const isNamedPost = 'to' in content && !content.isAnonymous;
    const entry = { id: isNamedPost ? this.newId() : this.newUnpublishedId(), time, ...content };
    if ('to' in entry && entry.isAnonymous) Object.assign(entry, { id: random(16), requestId: entry.id });
    local.set(this.#keyOf(entry), JSON.stringify(entry));
    if ('uploads' in entry) for (const key of entry.uploads ?? []) this.uploads.persist(key);
    this.flush();
    return entry.id;
  }

  /** @type {(entry: Entry) => Entry | null} Returns an entry as it is stored now. */
  current = (entry) => JSON.parse(local.get(this.#keyOf(entry)));

  /** @type {(entry: Entry, mayHaveArrived: boolean) => void} */
  #setDoubt = (entry, mayHaveArrived) => {
    const current = this.current(entry);
    if (current && Boolean(current.mayHaveArrived) !== mayHaveArrived) {
      local.set(this.#keyOf(entry), JSON.stringify({ ...current, mayHaveArrived }));
    }
  };

  /** @param {Entry} entry Returns false if another tab has removed it first. */
  remove(entry) {
    const isThere = local.get(this.#keyOf(entry)) !== null;
    local.remove(this.#keyOf(entry));
    return isThere;
  }

  /** @param {Entry} entry Like `remove`, for one that wasn't sent. The changes that follow it go too. */
  discard(entry) {
    if (!this.current(entry)) return false;
    for (const change of this.changes()) if (change.follows === entry.id) this.remove(change);
    return this.remove(entry);
  }

  /** @param {string} boardId Removes and returns the entries that may have been made for this lost board. */
  withdraw(boardId) {
    return this.entries().filter((entry) => (entry.board ?? boardId) === boardId && this.discard(entry));
  }

  /**
   * Sends all entries. It resolves when the rest have to wait for an upload or for the next login.
   * @param {{keepsUnstored?: boolean}} options Whether to keep a post whose file only another tab may have.
   */
  flush({ keepsUnstored = false } = {}) {
    for (const entry of this.posts()) {
      if (isUploading(entry) && !this.#uploading.has(entry.id)) this.#upload(entry, keepsUnstored);
    }
    // It starts in a later microtask, so that `#sending` is set before it can end.
    return (this.#sending ??= Promise.resolve().then(() => this.#sendAll()));
  }

  async #sendAll() {
    try {
      for (let entry, failures = 0; (entry = this.sendable()[0]); ) {
        try {
          this.#setDoubt(entry, true); // first, since the page may be closed during the request
          const answer = await this.hooks.send(entry);
          failures = 0;
          if (this.remove(entry)) this.hooks.sent(entry, answer);
        } catch (error) {
          const isInDoubt = error instanceof Unavailable && error.mayHaveArrived;
          this.#setDoubt(entry, Boolean(entry.mayHaveArrived) || isInDoubt);
          if (error instanceof Unavailable) await backOff(error.after, failures++);
          else if (await this.#hasLoginEnded(error)) return;
          else if (this.discard(entry)) this.hooks.refused(entry, error);
        }
      }
    } finally {
      this.#sending = null;
    }
  }

  /**
   * @param {PostEntry} entry If several tabs upload one file, the first to finish wins.
   * @param {boolean} keepsUnstored
   */
  async #upload(entry, keepsUnstored) {
    const { uploads } = this;
    /** @type {() => Required<PostEntry> | null} */
    const stored = () => JSON.parse(local.get(this.#keyOf(entry)));
    this.#uploading.add(entry.id);
    try {
      for (const [index, key] of (entry.uploads ?? []).entries()) {
        const content = await uploads.content(key);
        if (stored()?.files[index].id !== '') continue;
        if (!content && keepsUnstored) {
          this.#uploading.delete(entry.id);
          return;
        }
        if (!content) throw new DOMException('The file was not stored.', 'NotFoundError');
        const id = await (uploads.all.get(key) ?? uploads.start(key, content)).done;
        const current = stored();
        if (id && current?.files[index].id === '') {
          current.files[index].id = id;
          local.set(this.#keyOf(entry), JSON.stringify(current));
        } else if (current) uploads.freeOnBoard(id ?? undefined);
      }
    } catch (error) {
      if (await this.#hasLoginEnded(error)) return;
      const current = stored();
      if (current && isUploading(current) && this.discard(current)) this.hooks.refused(current, error);
    }
    this.#uploading.delete(entry.id);
    this.flush({ keepsUnstored });
  }

  /** @param {unknown} error A 401 can also mean that only this request needs a password. */
  async #hasLoginEnded(error) {
    const logIn = () => write('login', { user: this.user });
    return error instanceof Refused && error.doubtsLogin && !(await insist(logIn).catch(ignoreRefusal));
  }
}
