// @ts-check

/**
 * Serializes a job. Calls during a run are merged into one more run, because the current run may return stale data.
 * @param {() => Promise<unknown>} job
 * @returns {() => Promise<unknown>} Settles after a run that began after the call.
 */
export function coalesced(job) {
  /** @type {Promise<unknown>} */
  let last = Promise.resolve();
  let queued = false;
  const run = () => {
    queued = false;
    return job();
  };
  return () => {
    if (!queued) last = last.then(run, run); // the previous run's failure was already reported to its callers
    queued = true;
    return last;
  };
}
