// @ts-check
// Decides when the page reads again what it shows.
//
// Events are only hints. The board doesn't repeat those of a lost connection, and a publication can get lost without anybody noticing.

const INTERVAL = 30000; // ms
const COMPLETE_EVERY = 10; // intervals; in between, only posts in view are read, which keeps an idle page cheap for the board

/**
 * Runs a job one at a time. Requests that come while it runs lead to one more run, since its answers may be older than their cause.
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
    if (!queued) last = last.then(run, run); // a failure has reached those who asked for that run
    queued = true;
    return last;
  };
}

export class Refresher {
  #complete = false;
  #lastComplete = 0; // when, in ms

  /**
   * @param {object} jobs
   * @param {() => Promise<unknown>} jobs.lists Reads channels, people, permissions and settings.
   * @param {(complete: boolean) => Promise<unknown>} jobs.posts Reads the posts in view, or all that the page holds.
   */
  constructor({ lists, posts }) {
    this.lists = coalesced(lists);
    this.readPosts = coalesced(() => {
      const complete = this.#complete;
      this.#complete = false;
      if (complete) this.#lastComplete = Date.now();
      return posts(complete);
    });
    let ticks = 0;
    setInterval(() => this.#all(++ticks % COMPLETE_EVERY === 0), INTERVAL);
    document.addEventListener('visibilitychange', () => this.#all(Date.now() - this.#lastComplete > INTERVAL));
  }

  /**
   * A hidden page waits until it is shown.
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
