// @ts-check
// Loads pictures and players when they are near the viewport, a few at a time.

// Over HTTP/1.1, more would take all of the page's six connections, and in a lecture hall all of the web role's.
const CONCURRENT_LOADS = 2;
// A player may never preload, and a dead connection reports no error. The load goes on, but frees its slot.
const SLOT_TIMEOUT = { picture: 30_000, player: 5000 };

/** @typedef {{media: HTMLImageElement | HTMLMediaElement, start: () => void, cancel?: () => void, isMinor?: boolean}} Load */

/** @type {WeakMap<Element, Load>} By anchor. */
const pending = new WeakMap();
/** @type {Map<Element, Load>} */
const active = new Map();
/**
 * @type {ReturnType<typeof watch>[]} Visible anchors come first, then those within a screen of the list of posts,
 *   and then the visible ones of minor loads.
 */
const zones = [];
/**
 * Attachments stay out of the browser's cache, which would outlast the logout. It reuses a picture in memory
 * for as long as an element has it, so the last ones are kept here.
 * @type {Map<string, HTMLImageElement>}
 */
const retained = new Map();
const RETAINED_MAX = 40;

/** @param {string} url */
function retain(url) {
  if (!retained.has(url)) retained.set(url, Object.assign(new Image(), { src: url }));
  for (const old of [...retained.keys()].slice(0, -RETAINED_MAX)) retained.delete(old);
}

/**
 * Shows an empty picture of the given size until it is this one's turn.
 * @param {HTMLImageElement} image
 * @param {string} url
 */
export function queuePicture(image, url, size = { width: 1, height: 1 }) {
  // Without a source, browsers lay out the alternative text instead of reserving the space.
  image.src = `data:image/svg+xml,<svg xmlns="http://www.w3.org/2000/svg" width="${Number(size.width)}" height="${Number(size.height)}"/>`;
  queueLoad(image, () => (image.src = url), { cancel: () => queuePicture(image, url, size) });
}

/**
 * @param {Load['media']} media
 * @param {Load['start']} start Makes `media` send its request.
 * @param {{anchor?: Element, cancel?: () => void, isMinor?: boolean}} options `anchor` is the element whose
 *   position counts. A minor load waits until that is visible, and its picture is not retained here.
 */
export function queueLoad(media, start, { anchor = media, cancel, isMinor } = {}) {
  if (!zones.length) {
    zones.push(watch({}), watch({ root: document.getElementById('scroller'), rootMargin: '100% 0px' }), watch({}));
    window.addEventListener('beforeprint', () => document.querySelectorAll('#list img').forEach(startLoad));
  }
  pending.set(anchor, { media, start, cancel, isMinor });
  for (const { observer } of isMinor ? zones.slice(-1) : zones.slice(0, -1)) observer.observe(anchor);
}

/**
 * Tracks the pending anchors in an area.
 * @param {IntersectionObserverInit} area
 */
function watch(area) {
  /** @type {Set<Element>} */
  const anchors = new Set();
  const observer = new IntersectionObserver((entries) => {
    for (const { target, isIntersecting } of entries) {
      if (isIntersecting && pending.has(target)) anchors.add(target);
      else anchors.delete(target);
    }
    fillSlots();
  }, area);
  return { anchors, observer };
}

function fillSlots() {
  for (const [anchor, load] of active) {
    if (anchor.isConnected) continue;
    active.delete(anchor); // the previous conversation's loads must not delay this one's
    load.cancel?.();
  }
  for (const { anchors } of zones) {
    for (const anchor of anchors) if (active.size < CONCURRENT_LOADS) startLoad(anchor);
  }
}

/** @param {Element} anchor */
async function startLoad(anchor) {
  const load = pending.get(anchor);
  if (!load) return;
  pending.delete(anchor);
  for (const { anchors, observer } of zones) {
    anchors.delete(anchor);
    observer.unobserve(anchor);
  }
  active.set(anchor, load);
  await run(load);
  const { media } = load;
  const isLoaded = media instanceof HTMLImageElement && media.complete && media.naturalWidth > 0;
  if (isLoaded && !load.isMinor && media.src.startsWith('http')) retain(media.src);
  if (active.get(anchor) === load) active.delete(anchor);
  fillSlots();
}

/**
 * Starts a load, and resolves when it has succeeded, failed or timed out.
 * @param {Load} load
 */
function run({ media, start }) {
  return new Promise((resolve) => {
    const isPicture = media instanceof HTMLImageElement;
    setTimeout(resolve, SLOT_TIMEOUT[isPicture ? 'picture' : 'player']);
    media.addEventListener('error', resolve);
    if (isPicture) media.addEventListener('load', (event) => media.complete && resolve(event)); // else it was the placeholder's
    else media.addEventListener('loadedmetadata', resolve);
    start();
  });
}
