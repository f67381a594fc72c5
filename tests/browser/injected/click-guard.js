// Defines `guardClick()`, for `clicking.py`.

/**
 * Keeps the next click from the page if it misses an element, which a redraw has moved or replaced.
 * A miss that the press itself causes is left alone, because a user would suffer it too.
 * @param {Element} element
 * @returns {() => boolean} A function that removes the guard, and says whether the click was kept back.
 */
window.guardClick = (element) => {
  const guard = new AbortController();
  const place = () => JSON.stringify(element.getBoundingClientRect());
  let placeAtPress = '';
  let hasPressMovedIt = false;
  let hasMissed = false;

  /** @param {Event} event */
  const inspect = (event) => {
    const isOutside = !event.composedPath().includes(element);
    if (event.type === 'pointerdown') [hasMissed, placeAtPress] = [isOutside, place()];
    if (event.type === 'pointerup') hasMissed ||= isOutside && !hasPressMovedIt;
    if (!hasMissed) return;
    event.preventDefault();
    event.stopImmediatePropagation();
  };
  for (const type of ['pointerdown', 'mousedown', 'pointerup', 'mouseup', 'click']) {
    addEventListener(type, inspect, { capture: true, signal: guard.signal });
  }
  // A press causes these events, and they bubble up here after the page has handled them.
  // A redraw may move the focus too, but its events have no input device.
  /** @param {Event & {sourceCapabilities?: object}} event */
  const checkPlace = ({ sourceCapabilities: device }) => {
    if (device) hasPressMovedIt = place() !== placeAtPress;
  };
  for (const type of ['mousedown', 'focusout', 'focusin']) {
    addEventListener(type, checkPlace, { signal: guard.signal });
  }
  return () => {
    guard.abort();
    return hasMissed;
  };
};
