// A fake clock, which runs before the page's own scripts. `Person.install_fake_clock` describes it.
{
  /** @type {Map<number, () => void>} */
  const intervals = new Map();
  const realNow = Date.now;
  let skippedMs = 0;

  Date.now = () => realNow() + skippedMs;
  window.setInterval = (job) => {
    const id = setTimeout(() => {}); // timeouts and intervals share their ids
    intervals.set(id, job);
    return id;
  };
  window.clearInterval = (id) => intervals.delete(id);

  /** @param {number} seconds */
  window.tickFakeClock = (seconds) => {
    skippedMs += 1000 * seconds;
    for (const job of [...intervals.values()]) job();
  };
}
