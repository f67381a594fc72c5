// @ts-check
// Delays for retries. They grow, and they are random, so that a crowd of pages doesn't retry all at once.

const SECONDS_MAX = 8;

/** @type {Set<() => void>} */
const waiting = new Set();

/**
 * Returns the delay before a retry, in ms.
 * @param {number} seconds The mean delay of the first retry.
 * @param {number} failures How many retries have failed.
 */
export const retryDelay = (seconds, failures) => 1000 * Math.max(seconds, Math.min(seconds * 2 ** failures, SECONDS_MAX)) * (0.5 + Math.random());

/**
 * Waits for the next retry, or until the connection is back.
 * @param {number} seconds
 * @param {number} failures
 * @returns {Promise<void>}
 */
export function backOff(seconds, failures) {
  return new Promise((resolve) => {
    const resume = () => {
      waiting.delete(resume);
      resolve();
    };
    waiting.add(resume);
    setTimeout(resume, retryDelay(seconds, failures));
  });
}

/** Ends all waits: the board answers again. */
export function retryNow() {
  for (const resume of [...waiting]) resume();
}
