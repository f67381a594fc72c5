// @ts-check
// Reloads the page when the web role serves another build of it.
// `page_builds.py` decides whether that is due.

import { timeout } from '../api/ask.js';
import { spread } from '../basics/spread.js';
import { session } from '../basics/storage.js';

const OWN_BUILD = document.documentElement.dataset.build ?? '';
const LAST_RELOAD = 'last-reload';
const RETRY_MS = 600_000;
const QUIET_MS = 3000;
const REQUEST_TIMEOUT_MS = 5000;

const releaseOf = (/** @type {string} */ build) => build.slice(0, build.lastIndexOf('/'));

let lastInputAt = -Infinity;
for (const kind of ['input', 'keydown', 'pointerdown']) {
  addEventListener(kind, () => (lastInputAt = performance.now()), true);
}

class ReloadProbe extends Event {}
let isReloading = false;

/** @param {Event} event Whether this `beforeunload` is about the reload, which keeps the tab's storage. */
export const isForNewBuild = (event) => isReloading || event instanceof ReloadProbe;

/** Whether a reload would interrupt the user, or lose something that the browser has not stored. */
function isBusy() {
  return (
    performance.now() - lastInputAt < QUIET_MS ||
    document.querySelector('dialog[open]') !== null ||
    [...document.querySelectorAll('video'), ...document.querySelectorAll('audio')].some(
      ({ paused }) => !paused,
    ) ||
    !dispatchEvent(new ReloadProbe('beforeunload', { cancelable: true })) // whatever would warn of leaving
  );
}

/**
 * Whether a reload for this build could begin a loop.
 * @param {string} build
 */
function wouldLoop(build) {
  const { from, to, at } = JSON.parse(session.get(LAST_RELOAD)) ?? {};
  // A reload can fail because of a cache, or another machine.
  const hasFailed = from === OWN_BUILD && to === build && Date.now() - at < RETRY_MS;
  const isUnordered = releaseOf(build) === releaseOf(OWN_BUILD);
  return hasFailed || (isUnordered && from === build);
}

const reloadIfDue = spread(async () => {
  if (isBusy()) return;
  const url = `api/reload?build=${encodeURIComponent(OWN_BUILD)}`;
  const request = fetch(url, { signal: timeout(REQUEST_TIMEOUT_MS) });
  // After a failure, the next event retries.
  const advice = await request.then((response) => response.json()).catch(() => null);
  if (!advice?.reload || wouldLoop(advice.build) || isBusy()) return;
  const isStored = session.set(
    LAST_RELOAD,
    JSON.stringify({ from: OWN_BUILD, to: advice.build, at: Date.now() }),
  );
  if (!isStored) return; // without storage, nothing could stop a loop
  isReloading = true;
  location.reload();
});

/**
 * Handles the build that the event stream names when it opens, and then every few seconds.
 * @param {string} build
 */
export function noteServedBuild(build) {
  if (build !== OWN_BUILD) reloadIfDue();
}
