// @ts-check
// Size limits for uploading and displaying pictures.

/** @typedef {{width: number, height: number}} Size */

const SIDE = 2048; // pixels
const ELONGATED = 2; // beyond this ratio a picture is a phone's screenshot, a scrolled page or a panorama
const SCROLLED = 3; // beyond this ratio a picture is unreadable when scaled to fit the screen

// The largest canvas that all browsers can draw: Safari limits the area, Firefox the side.
const CANVAS_AREA_MAX = 4096 * 4096;
const CANVAS_SIDE_MAX = 32767;

/**
 * The factor by which a photo shrinks. An elongated one is limited by its shorter side, so that text in it stays readable.
 * @param {Size} size
 */
export function uploadScale({ width, height }) {
  const [short, long] = [Math.min(width, height), Math.max(width, height)];
  const side = long > ELONGATED * short ? short : long;
  return Math.min(1, SIDE / side, CANVAS_SIDE_MAX / long, Math.sqrt(CANVAS_AREA_MAX / (width * height)));
}

/**
 * The direction in which the viewer scrolls a picture instead of shrinking it to fit.
 * @param {Size} size
 * @returns {'tall' | 'wide' | ''}
 */
export function overflowOf({ width, height }) {
  if (height > SCROLLED * width) return 'tall';
  return width > SCROLLED * height ? 'wide' : '';
}
