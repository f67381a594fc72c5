// @ts-check

const DELAY_MAX = 3000; // ms

/**
 * Delays a job at random, for a request that one event calls for on every page. Calls during the delay are merged.
 * @param {() => unknown} job
 */
export function spread(job) {
  let isScheduled = false;
  return () => {
    if (isScheduled) return;
    isScheduled = true;
    setTimeout(() => {
      isScheduled = false;
      job();
    }, DELAY_MAX * Math.random());
  };
}
