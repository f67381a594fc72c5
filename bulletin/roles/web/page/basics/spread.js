// @ts-check

const WINDOW_MS_MIN = 3000;
const WINDOW_MS_PER_PAGE = 30; // about twice what a costly read takes

/** @param {number} pages Returns the milliseconds in which the board easily serves one read for each. */
export const spreadWindow = (pages) => Math.max(WINDOW_MS_MIN, pages * WINDOW_MS_PER_PAGE);

/**
 * Delays a job at random, for a request that one event calls for on every page. Calls during the delay are merged.
 * @param {() => unknown} job
 * @param {() => number} countPages Estimates how many pages do the same, if that may be a crowd.
 */
export function spread(job, countPages = () => 0) {
  let isScheduled = false;
  return () => {
    if (isScheduled) return;
    isScheduled = true;
    setTimeout(() => {
      isScheduled = false;
      job();
    }, spreadWindow(countPages()) * Math.random());
  };
}
