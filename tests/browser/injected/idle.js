// Defines `isIdle()`, for `Person.wait_until_idle`. It runs before the page's own scripts.
{
  // Shorter timeouts delay work that has been decided, such as a redraw. Longer ones are deadlines and retries.
  const SOON_MS = 300;
  const real = { fetch, setTimeout, clearTimeout };
  const pending = new Set();

  window.fetch = (...parameters) => {
    const response = real.fetch.apply(window, parameters);
    pending.add(response);
    return response.finally(() => pending.delete(response));
  };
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
