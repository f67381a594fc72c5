// @ts-check
// Goes to another of the page's addresses. The browser reports that later, by `hashchange`, and the old place is still open until then.

let isPending = false;

/** Whether the open place is about to be replaced. */
export const isNavigating = () => isPending;

/** @param {string} hash */
export function navigate(hash) {
  const before = location.href;
  location.hash = hash;
  if (location.href !== before) isPending = true;
}

/** @param {() => void} route Opens the place that the address names. */
export function onNavigation(route) {
  addEventListener('hashchange', () => {
    isPending = false;
    route();
  });
}
