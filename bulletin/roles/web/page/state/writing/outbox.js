// What a person sent and the board has not confirmed yet: new posts, and changes of posts. It survives a reload and a lost connection.
//
// Each entry has its own key in the browser's storage, so several tabs can add and remove at the same time.
// Each tab sends all entries, oldest first. The board runs a request with the same id once, so sending one twice does no harm.

import { Unavailable, ignoreRefusal, insist, random, write } from '../../api/ask.js';
import { backOff } from '../../api/backoff.js';
import { local, secretOf } from '../../basics/storage.js';

export class Outbox {
  /** send(entry) is a promise of the board's answer. `sent` and `refused` are called in one tab for each entry. */
  constructor(user, { send, sent, refused }) {
    Object.assign(this, { user, send, sent, refused });
    this.prefix = `outbox/${encodeURIComponent(user)}/`;
    const kept = local.get(secretOf(user)) ?? random(24);
    local.set(secretOf(user), kept);
    this.mark = kept.slice(0, 8); // the ids of this browser's posts begin with it, so that it knows them again
    this.secret = kept.slice(8); // goes with each post, and lets this browser change it
    this.session = this.mark + random(8);
    this.count = 0;
    this.sending = null;
    this.#adopt(`waiting/${encodeURIComponent(user)}/`);
  }

  /** An earlier version kept its posts under another prefix. Its open tabs must not see our entries, which they would mishandle. */
  #adopt(prefix) {
    for (const key of local.keys(prefix)) {
      const entry = local.get(key);
      local.remove(key);
      if (entry) local.set(this.prefix + key.slice(prefix.length), entry);
    }
  }

  /** An id for a request that takes effect once, however often it is sent. */
  newId = () => `${this.session}:${++this.count}`;

  /** All entries, oldest first. */
  entries() {
    const entries = local.keys(this.prefix).map((key) => JSON.parse(local.get(key)));
    return entries.filter(Boolean).sort((a, b) => a.time - b.time || (a.id < b.id ? -1 : 1));
  }

  /** The entries that are no new posts: see model/pending.js. */
  changes = () => this.entries().filter((entry) => entry.operation);

  isMine = (post) => Boolean(post.id?.startsWith(this.mark));

  /** Keeps a change, or a new post: {to, text}, its `files`, the number of the post that it answers (`reply`), and the `chain` in which it was written. */
  add(content) {
    const last = this.entries().at(-1);
    const time = Math.max(Date.now(), last ? last.time + 1 : 0); // the order stays even if the clock is set back
    const entry = { id: this.newId(), time, ...content };
    local.set(this.prefix + entry.id, JSON.stringify(entry));
    this.flush();
    return entry;
  }

  #remove(entry) {
    const there = local.get(this.prefix + entry.id) !== null;
    local.remove(this.prefix + entry.id);
    return there;
  }

  /** Removes and returns the entries that may have been made for a board that is gone. */
  withdraw(boardId) {
    return this.entries().filter((entry) => (entry.board ?? boardId) === boardId && this.#remove(entry));
  }

  /** A 401 can also mean that only this request needs a password. It must not hold up the others then. */
  async #hasLoginEnded(error) {
    return error.doubtsLogin && !(await insist(() => write('login', { user: this.user })).catch(ignoreRefusal));
  }

  /** Sends all entries. The promise is kept when none is left, or when they have to wait for the next login. */
  flush() {
    this.sending ??= this.#flush().finally(() => (this.sending = null));
    return this.sending;
  }

  async #flush() {
    for (let entry, failures = 0; (entry = this.entries()[0]); ) {
      try {
        const answer = await this.send(entry);
        failures = 0;
        if (this.#remove(entry)) this.sent(entry, answer);
      } catch (error) {
        if (error instanceof Unavailable) await backOff(error.after, failures++);
        else if (await this.#hasLoginEnded(error)) return;
        else if (this.#remove(entry)) this.refused(entry, error);
      }
    }
  }
}
