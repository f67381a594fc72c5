// Defines `isIdle()`, for `Person.wait_until_idle`. It runs before the page's own scripts.
{
  // Shorter timeouts delay work that has been decided, such as a redraw. Longer ones are deadlines and retries.
  const SOON_MS = 300;
  const real = { fetch, setTimeout, clearTimeout };
  const pending = new Set();

  const track = (promise) => {
    pending.add(promise);
    return promise.finally(() => pending.delete(promise));
  };

  window.fetch = (...parameters) => track(real.fetch.apply(window, parameters));
  // fetch() resolves with the headers. On a busy machine, the body can follow several frames later.
  for (const name of ['json', 'text', 'blob', 'arrayBuffer']) {
    const readBody = Response.prototype[name];
    Response.prototype[name] = function readTrackedBody() {
      return track(readBody.call(this));
    };
  }
  window.setTimeout = (job, delay = 0, ...parameters) => {
    const run = () => {
      pending.delete(id);
      job(...parameters);
    };
    const id = real.setTimeout.call(window, run, delay);
    if (delay <= SOON_MS) pending.add(id);
    return id;
  };
  window.clearTimeout = (id) => {
    pending.delete(id);
    real.clearTimeout.call(window, id);
  };

  /** @returns {Promise<boolean>} Whether nothing is pending, before and after the next frame. */
  window.isIdle = async () => {
    if (pending.size) return false;
    if (!document.hidden) await new Promise(requestAnimationFrame);
    await new Promise((resolve) => real.setTimeout.call(window, resolve));
    return !pending.size;
  };
}
