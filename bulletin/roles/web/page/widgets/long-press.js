// @ts-check
// Detects a long press of a finger. Safari on iOS has no event for it.

const DURATION = 450; // ms
const TOLERANCE = 10; // pixels that the finger may move

/**
 * Calls `pressed` with the touched element. Links and media keep the browser's own menu.
 * @param {HTMLElement} area
 * @param {(target: Element) => void} pressed
 */
export function onLongPress(area, pressed) {
  let timer = 0;
  let fired = false;
  /** @type {Touch | null} */
  let start = null;
  const cancel = () => {
    clearTimeout(timer);
    start = null;
  };
  const fire = () => {
    clearTimeout(timer);
    if (fired || !(start?.target instanceof Element)) return;
    fired = true;
    pressed(start.target);
  };
  area.addEventListener('touchstart', ({ touches, target }) => {
    cancel();
    fired = false;
    if (touches.length > 1 || !(target instanceof Element) || target.closest('.text a, video, .player input')) return;
    [start] = touches;
    timer = setTimeout(fire, DURATION);
  }, { passive: true });
  area.addEventListener('touchmove', ({ touches: [now] }) => {
    if (start && Math.hypot(now.clientX - start.clientX, now.clientY - start.clientY) > TOLERANCE) cancel();
  }, { passive: true });
  area.addEventListener('touchend', (event) => {
    if (fired && event.cancelable) event.preventDefault(); // else lifting the finger would click whatever is below it now
    cancel();
  });
  area.addEventListener('touchcancel', cancel);
  area.addEventListener('contextmenu', (event) => {
    if (!start) return; // a mouse
    event.preventDefault();
    fire(); // Android's own threshold may be shorter
  });
}
