// @ts-check
// Suggests earlier questions while the user types a title. They are ranked here, so drafts stay on the device.

import { arrange, element } from '../../basics/dom.js';
import { spread } from '../../basics/spread.js';
import { inWords } from '../../model/files.js';
import { QuestionIndex, suggest } from '../../model/similarity.js';
import { ThreadList } from '../../state/thread-list.js';
import { newCard, threadAddress, updateCard } from '../threads/card.js';
import { say } from './sentences.js';

const TITLE_LENGTH_MIN = 5;
const QUESTIONS_FIRST = 100;
const QUESTIONS_MAX = 500;
const INDEXED_AT_ONCE = 25; // all at once would hold up typing on a phone

export class SimilarQuestions {
  #items = element('ol', { className: 'cards' });
  element = element('section', { id: 'similar', 'aria-live': 'polite', hidden: true },
    element('h2', {}, say('similar')), this.#items);
  #channel = '';
  #title = '';
  /** @type {ThreadList | undefined} It is loaded when typing begins. */
  #list;
  /** @type {QuestionIndex | undefined} */
  #index;
  /** @type {string[]} The version of each question in the index. */
  #indexed = [];

  /** @param {import('../../state/store.js').Store} board */
  constructor(board) {
    this.board = board;
    board.onChange((change) => this.#list?.follow(change));
  }

  /** @param {string} channel */
  open(channel) {
    if (channel === this.#channel) return;
    this.#channel = channel;
    this.close();
  }

  /** Frees the questions, and stops keeping them current. */
  close() {
    this.#list?.close();
    [this.#list, this.#index, this.#indexed] = [undefined, undefined, []];
  }

  show(title = this.#title) {
    const { board } = this;
    this.#title = title;
    const cards = (title.trim().length >= TITLE_LENGTH_MIN ? this.#find(title) : []).map((thread) =>
      ({ key: `${thread.post.clock}`, thread, href: threadAddress(board, thread.post) }));
    /** @type {(item: HTMLElement, card: import('../threads/card.js').Card) => void} */
    const update = (item, card) => updateCard(item, card, board);
    arrange(this.#items, cards, newCard, update);
    this.element.hidden = !cards.length;
  }

  /** A whole class may begin to type at once, so the older questions load after a random delay. */
  #load() {
    const list = new ThreadList(this.board, this.#channel, 'all', () => this.show(), QUESTIONS_FIRST);
    const loadOlder = () => list === this.#list && list.loadOlder(QUESTIONS_MAX - QUESTIONS_FIRST);
    spread(loadOlder, () => this.board.online)();
    return list;
  }

  /** @param {string} title */
  #find(title) {
    this.#list ??= this.#load();
    this.#index ??= new QuestionIndex();
    const readable = this.#list.threads.filter(({ post }) => !post.deleted && !this.board.isBlocked(post));
    const threads = new Map(readable.map((thread) => [`${thread.post.seq} ${thread.post.editada}`, thread]));
    const indexed = new Set(this.#indexed);
    const missing = [...threads].filter(([version]) => !indexed.has(version));
    for (const [version, { post }] of missing.slice(0, INDEXED_AT_ONCE)) {
      this.#index.add(inWords(post));
      this.#indexed.push(version);
    }
    if (missing.length > INDEXED_AT_ONCE) {
      setTimeout(() => this.show());
      return [];
    }
    const ranked = this.#index.rank(title).filter(({ number }) => threads.has(this.#indexed[number]));
    return suggest(ranked).flatMap((number) => threads.get(this.#indexed[number]) ?? []);
  }
}
