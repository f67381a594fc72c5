// @ts-check
// A short confirmation that goes away by itself.

const DURATION = 2500; // ms
let timer = 0;

/** @param {string} sentence */
export function toast(sentence) {
  const line = /** @type {HTMLElement} */ (document.getElementById('toast'));
  line.textContent = sentence;
  clearTimeout(timer);
  timer = setTimeout(() => line.replaceChildren(), DURATION);
}
