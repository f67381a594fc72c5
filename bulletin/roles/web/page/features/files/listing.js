// @ts-check
// The attachments of a channel or a space, loaded from the newest, and sorted by name.

import { collator } from '../../basics/locale.js';
import { wordsOf } from '../../basics/text.js';
import { listedName, withDescription } from '../../model/files.js';
import { masked } from '../../model/folding.js';

/**
 * @typedef {{channel: string, whole_space?: boolean}} Scope
 * @typedef {{limit: number, before?: number, by_staff?: boolean}} Query
 * @typedef {{key: string, name: string, words: string, post: Post, file: Attachment, isByStaff: boolean}} Row
 */

const PAGE_POSTS = 300;

/** Splits numbers from letters, so that "Lista_03" and "lista3" both give "lista" and "3". */
const split = (/** @type {string} */ text) => wordsOf(text.replace(/0*(\d+)/g, ' $1 '));

export class Listing {
  /** @type {Map<string, Row>} */
  #rows = new Map();
  /**
   * The staff's files have their own query, or pupils' photos would bury old handouts.
   * @type {Query[]}
   */
  #next = [{ limit: PAGE_POSTS, by_staff: true }, { limit: PAGE_POSTS }];
  /** Whether a page came from a server whose search index was behind. */
  mayLackFiles = false;

  /** @param {(query: Query) => Promise<Replies.PublishedPage>} readPage */
  constructor(readPage) {
    this.readPage = readPage;
  }

  get isComplete() {
    return !this.#next.length;
  }

  /** Loads the next page of both queries. A failure changes nothing. Calls must not overlap. */
  async loadOlder() {
    const pages = await Promise.all(this.#next.map(this.readPage));
    this.#next = this.#next.flatMap((query, index) => {
      const { messages, more, incomplete = false } = pages[index];
      this.mayLackFiles ||= incomplete;
      for (const post of messages) this.#add(post, Boolean(query.by_staff));
      return more && messages.length ? { ...query, before: messages.at(-1)?.clock } : [];
    });
  }

  /**
   * @param {Post} post
   * @param {boolean} isByStaff
   */
  #add(post, isByStaff) {
    for (const file of masked(post).arquivos ?? []) {
      const [key, name] = [`${post.clock} ${file.id}`, listedName(file)];
      if (this.#rows.has(key) && !isByStaff) continue;
      this.#rows.set(key, { key, name, words: split(withDescription(name, file)).join(' '),
        post, file, isByStaff });
    }
  }

  /** @param {string} filter Returns the files whose names have all its words. Namesakes are newest first. */
  matching(filter) {
    const typed = split(filter);
    return [...this.#rows.values()]
      .filter(({ words }) => typed.every((word) => words.includes(word)))
      .sort((one, other) => collator.compare(one.words, other.words) || other.post.clock - one.post.clock);
  }
}
