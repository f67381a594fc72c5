// @ts-check
// The composer's placeholder, which is replaced by a short one where it doesn't fit.

import { say } from '../../basics/sentences.js';

/**
 * Returns a function that sets the field's label.
 * @param {HTMLTextAreaElement} field
 */
export function fittedLabel(field) {
  const ruler = document.createElement('canvas').getContext('2d');
  const fit = () => {
    const label = field.getAttribute('aria-label') ?? '';
    const { fontSize, fontFamily, paddingLeft, paddingRight } = getComputedStyle(field);
    const room = field.clientWidth - parseFloat(paddingLeft) - parseFloat(paddingRight) - 1;
    if (ruler) ruler.font = `${fontSize} ${fontFamily}`;
    field.placeholder = ruler && ruler.measureText(label).width <= room ? label : say('writeShort');
  };
  new ResizeObserver(fit).observe(field);
  return (/** @type {string} */ label) => {
    field.setAttribute('aria-label', label);
    fit();
  };
}
