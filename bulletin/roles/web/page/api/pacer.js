// @ts-check
// Sizes the chunks of an upload, so that they don't delay other requests on a slow link. core/wire/pacing.py has the same rule.

import { CHUNK_PIECES_MAX, CLIENT_CHUNK_SECONDS_MAX, DELAY_TARGET_SECONDS } from '../basics/limits.js';

const DELAY_TARGET_MS = 1000 * DELAY_TARGET_SECONDS;
const CHUNK_MS_MAX = 1000 * CLIENT_CHUNK_SECONDS_MAX; // well below the second after which a broker sends a request again
const TOTAL_MS_MAX = 2000; // the sender's own posts, the progress bar and a cancellation can wait for a chunk

/** @param {Headers} headers Returns the board's milliseconds for a chunk, unless a proxy has removed them. */
export function boardDuration(headers) {
  const match = headers.get('Server-Timing')?.match(/\bboard;dur=(\d+)/);
  return match ? Number(match[1]) : undefined;
}

/** Judges the time that a chunk takes beyond the fastest one, so a distant but fast link gets large chunks. */
export class Pacer {
  /** The number of pieces for the next chunk. */
  pieces = 1;
  fastest = Infinity;
  #most = CHUNK_PIECES_MAX;
  /** The size of a chunk that failed, until one of that size gets through. */
  #doubted = Infinity;

  /**
   * @param {number} total the milliseconds until the chunk was acknowledged
   * @param {number} elapsed the board's part of them. The sender's own link delays nobody else.
   */
  acknowledged(total, elapsed = total) {
    const fitting = Math.max(1, Math.floor((this.pieces * TOTAL_MS_MAX) / total));
    if (this.pieces >= this.#doubted) this.#doubted = Infinity;
    this.fastest = Math.min(this.fastest, elapsed);
    const delay = elapsed - this.fastest;
    if (delay > 2 * DELAY_TARGET_MS || elapsed > CHUNK_MS_MAX) this.pieces = Math.max(1, Math.floor(this.pieces / 2));
    else if (delay <= DELAY_TARGET_MS && 2 * elapsed <= CHUNK_MS_MAX) this.pieces = Math.min(this.#most, 2 * this.pieces);
    this.pieces = Math.min(this.pieces, fitting);
  }

  /**
   * Starts over with one piece, since the link may have become too slow for the chunk.
   * A size that fails twice in a row is given up: a reverse proxy may limit requests, and may just close the connection.
   */
  failed() {
    if (this.pieces >= this.#doubted) this.#most = Math.floor(this.pieces / 2);
    if (this.pieces > 1) this.#doubted = this.pieces;
    this.pieces = 1;
    this.fastest = Infinity;
  }
}
