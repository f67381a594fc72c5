// @ts-check
// Loads pictures and players when they are near the viewport, a few at a time.

// Over HTTP/1.1, more would take all of the page's six connections, and in a lecture hall all of the web role's.
const CONCURRENT_LOADS = 2;
// A player may never preload, and a dead connection reports no error. The load goes on, but frees its slot.
const SLOT_TIMEOUT = { picture: 30_000, player: 5000 };

/** @typedef {{media: HTMLImageElement | HTMLMediaElement, start: () => void}} Load */

/** @type {WeakMap<Element, Load>} By anchor. */
const pending = new WeakMap();
/** @type {Set<Element>} The pending anchors that are near the viewport. */
const near = new Set();
/** @type {Set<Element>} */
const active = new Set();
/** @type {IntersectionObserver | undefined} */
let observer;

/**
 * @param {Load['media']} media
 * @param {Load['start']} start Makes `media` send its request.
 * @param {Element} anchor The element in the list of posts whose position counts.
 */
export function queueLoad(media, start, anchor = media) {
  const root = /** @type {Element} */ (document.getElementById('scroller'));
  observer ??= new IntersectionObserver((entries) => {
    for (const { target, isIntersecting } of entries) {
      if (isIntersecting && pending.has(target)) near.add(target);
      else near.delete(target);
    }
    startLoads(root);
  }, { root, rootMargin: '100% 0px' });
  pending.set(anchor, { media, start });
  observer.observe(anchor);
}

/** @param {Element} root */
function startLoads(root) {
  // The previous conversation's loads must not delay this one's.
  const free = CONCURRENT_LOADS - [...active].filter((anchor) => anchor.isConnected).length;
  if (free <= 0) return;
  const view = root.getBoundingClientRect();
  const distance = (/** @type {Element} */ anchor) => {
    const { top, bottom } = anchor.getBoundingClientRect();
    return Math.max(0, view.top - bottom, top - view.bottom);
  };
  for (const anchor of [...near].sort((a, b) => distance(a) - distance(b)).slice(0, free)) {
    const load = /** @type {Load} */ (pending.get(anchor));
    pending.delete(anchor);
    near.delete(anchor);
    observer?.unobserve(anchor);
    active.add(anchor);
    run(load).then(() => {
      active.delete(anchor);
      startLoads(root);
    });
  }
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
