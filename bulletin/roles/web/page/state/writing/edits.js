// @ts-check
// The edit in progress in each of this tab's conversations. Like a draft, it survives a look elsewhere and a reload.

import { session } from '../../basics/storage.js';

/**
 * @typedef {object} Edit
 * @property {string} draft The name of the draft whose place it takes in the composer.
 * @property {import('../../model/pending.js').Target} target
 * @property {string} text
 * @property {string} original
 * @property {Attachment[]} files
 * @property {boolean} [isAnonymous]
 * @property {Pick<Post, 'type' | 'user' | 'bot'>} [answered] The post whose author the hidden mention names.
 */

export class Edits {
  /** @param {string} user */
  constructor(user) {
    this.prefix = `edits/${encodeURIComponent(user)}/`;
  }

  /**
   * @param {string} draft
   * @returns {Edit | null}
   */
  get(draft) {
    return JSON.parse(session.get(this.prefix + draft));
  }

  /** @returns {Edit[]} */
  all() {
    return session.keys(this.prefix).map((key) => JSON.parse(session.get(key)));
  }

  /** @param {Edit} edit */
  set(edit) {
    session.set(this.prefix + edit.draft, JSON.stringify(edit));
  }

  /** @param {string} draft */
  delete(draft) {
    session.remove(this.prefix + draft);
  }
}
