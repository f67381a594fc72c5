// @ts-check
// The post that each of this tab's drafts replies to. Like the draft, it survives a reload.

import { session } from '../../basics/storage.js';

export class Answers {
  /** @param {string} user */
  constructor(user) {
    this.prefix = `answers/${encodeURIComponent(user)}/`;
  }

  /**
   * @param {string} draft
   * @returns {Post | undefined}
   */
  get(draft) {
    return JSON.parse(session.get(this.prefix + draft)) ?? undefined;
  }

  /** @param {string} draft */
  has(draft) {
    return session.get(this.prefix + draft) !== null;
  }

  /**
   * @param {string} draft
   * @param {Post} post
   */
  set(draft, post) {
    session.set(this.prefix + draft, JSON.stringify({ ...post, reacoes: undefined }));
  }

  /** @param {string} draft */
  delete(draft) {
    session.remove(this.prefix + draft);
  }
}
