// @ts-check
// Applies the board's batches of events in order, and fills the gaps between them.

import { Refused, insist, read } from '../api/ask.js';
import { backOff } from '../api/backoff.js';

/** After a restart of all servers, every page loads everything. They spread that over about twice this time. */
const RELOAD_SECONDS = 2;

const boardOf = (/** @type {string} */ cursor) => cursor.split(':')[0];
export const logIndexOf = (/** @type {string} */ cursor) => Number(cursor.split(':')[1]);

/**
 * Whether a cursor is later than another, or of another board.
 * @param {string} cursor
 * @param {string} other
 */
function isAhead(cursor, other) {
  return boardOf(cursor) !== boardOf(other) || logIndexOf(cursor) > logIndexOf(other);
}

export class Follower {
  /** The store has all changes up to this cursor. Empty until it is loaded. */
  cursor = '';
  /** @type {(() => unknown) | undefined} Called once, when the next batch has been queued. */
  afterNextBatch;
  /** @type {Promise<unknown>} */
  #queue = Promise.resolve();

  /**
   * @param {import('./store.js').Store} store
   * @param {(board: string, hasGoneBack: boolean) => Promise<unknown>} loadAll It gets the board's id, and whether the board lacks changes that were applied here.
   */
  constructor(store, loadAll) {
    this.store = store;
    this.loadAll = loadAll;
  }

  /**
   * Runs a job between two batches. A reply may be older than an event that arrives before it, so the event must wait.
   * @param {() => Promise<unknown>} job
   */
  inTurn(job) {
    const done = this.#queue.then(job);
    this.#queue = Promise.allSettled([done]); // a failure is its caller's
    return done;
  }

  /**
   * Runs a job that may load everything at a cursor of its own. It starts at once, and the stream's batches wait.
   * @param {(load: (cursor: string) => Promise<unknown>) => Promise<unknown>} job
   */
  loadFirst(job) {
    const done = job((cursor) => this.#reload(cursor));
    this.inTurn(() => done);
  }

  /** Loads everything again. */
  reload() {
    return this.inTurn(async () => this.cursor && this.#reload(this.cursor));
  }

  /** @param {Batch} batch */
  receive(batch) {
    const applied = this.inTurn(() => this.#apply(batch));
    this.afterNextBatch?.();
    this.afterNextBatch = undefined;
    return applied;
  }

  /** @param {Batch} batch */
  async #apply({ since, cursor, events }) {
    if (!this.cursor) return this.#reload(cursor);
    // An empty range is where the board is now. If that is behind this page, the board may have gone back to a copy of its data.
    if (isAhead(since, this.cursor) || (since === cursor && cursor !== this.cursor)) return this.#catchUp();
    if (!isAhead(cursor, this.cursor)) return; // another tab's stream has brought it
    this.cursor = cursor;
    this.store.applyAll(events);
  }

  async #catchUp() {
    /** @type {{cursor: string, complete: boolean, deliveries: {events: BoardEvent[]}[]}} */
    const { cursor, complete, deliveries } = await insist(() =>
      read('changes', { cursor: this.cursor, reaction_counts: true, caches_people: true, attention: true }),
    );
    if (!complete) {
      await backOff(RELOAD_SECONDS, 0);
      return this.#reload(cursor, isAhead(this.cursor, cursor));
    }
    this.cursor = cursor;
    this.store.applyAll(deliveries.flatMap(({ events }) => events), true);
  }

  /** @param {string} cursor One that the board had reached before the load. */
  async #reload(cursor, hasGoneBack = false) {
    this.cursor = '';
    try {
      await this.loadAll(boardOf(cursor), hasGoneBack);
      this.cursor = cursor;
    } catch (error) {
      if (!(error instanceof Refused)) throw error; // the login has ended, or else the next batch tries again
    }
  }
}
