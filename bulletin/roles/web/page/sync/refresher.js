// @ts-check
// Decides when the page reloads the data that it shows.
//
// Events are only hints: the board doesn't replay those missed while disconnected, and a publication can be lost unnoticed.

const INTERVAL = 30000; // ms
const COMPLETE_EVERY = 10; // intervals; in between, only posts in view are read, which keeps an idle page cheap for the board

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

export class Refresher {
  #complete = false;
  #lastComplete = 0; // time of the last complete refresh, in ms

  /**
   * @param {object} jobs
   * @param {() => Promise<unknown>} jobs.lists Reads channels, people, permissions and settings.
   * @param {(complete: boolean) => Promise<unknown>} jobs.posts Reads the posts in view, or all that the page holds.
   * @param {() => {calls?: number, unread?: boolean}} jobs.badges The tab's number and dot, which reading on another device would clear.
   */
  constructor({ lists, posts, badges }) {
    this.lists = coalesced(lists);
    this.readPosts = coalesced(() => {
      const complete = this.#complete;
      this.#complete = false;
      if (complete) this.#lastComplete = Date.now();
      return posts(complete);
    });
    let ticks = 0;
    setInterval(() => {
      const complete = ++ticks % COMPLETE_EVERY === 0;
      if (!document.hidden) return this.#all(complete);
      const { calls, unread } = badges(); // no event tells what was read elsewhere
      return (calls || (unread && complete)) && this.lists();
    }, INTERVAL);
    document.addEventListener('visibilitychange', () => this.#all(Date.now() - this.#lastComplete > INTERVAL));
  }

  /**
   * Refreshes the posts. A hidden page defers this until it becomes visible.
   * @param {boolean} complete
   */
  async posts(complete) {
    this.#complete ||= complete;
    if (!document.hidden) await this.readPosts();
  }

  /** @param {boolean} complete */
  async #all(complete) {
    if (!document.hidden) await Promise.all([this.lists(), this.posts(complete)]);
  }
}
