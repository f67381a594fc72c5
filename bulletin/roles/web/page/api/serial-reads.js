// @ts-check

import { say } from '../basics/sentences.js';
import { Unavailable, insist } from './ask.js';

const STALL_TIMEOUT = 5000; // milliseconds; even an overloaded board answers sooner

/**
 * Returns an `insist` for a dialog's reads that keeps one request in flight. One that is superseded while it waits is never sent.
 * Aborting the previous request instead would not save the board its work.
 * @param {{textContent: string | null}} status Tells the user of retries. The caller clears it.
 * @returns {<T>(request: () => Promise<T>, wanted: () => boolean) => Promise<T | null>}
 */
export function serialReads(status) {
  /** @type {Promise<unknown>} */
  let last = Promise.resolve();
  return (request, wanted) => {
    const report = (/** @type {unknown} */ error) => {
      if (error instanceof Unavailable && wanted()) status.textContent = say('noBoard');
      throw error;
    };
    const send = () => (wanted() ? request().catch(report) : null);
    const previous = () => Promise.race([last, new Promise((resolve) => setTimeout(resolve, STALL_TIMEOUT))]);
    return insist(() => (last = previous().then(send, send)), wanted); // the previous request's failure went to its own caller
  };
}
