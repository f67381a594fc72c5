// @ts-check

const DISTANCE_MIN = 50; // pixels

/**
 * Calls `step` with 1 for a swipe to the left, and with -1 for one to the right. Panning a magnified page is
 * none.
 * @param {HTMLElement} area
 * @param {(direction: number) => void} step
 */
export function onSwipe(area, step) {
  /** @type {Touch | null} */
  let start = null;
  area.addEventListener('touchstart', ({ touches }) => (start = touches.length === 1 ? touches[0] : null), {
    passive: true,
  });
  area.addEventListener('scroll', () => (start = null), true);
  area.addEventListener('touchend', ({ changedTouches }) => {
    if (!start || (visualViewport?.scale ?? 1) > 1.01) return;
    const [left, up] = [start.clientX - changedTouches[0].clientX, start.clientY - changedTouches[0].clientY];
    if (Math.abs(left) > Math.max(DISTANCE_MIN, Math.abs(up))) step(Math.sign(left));
  });
}
