// @ts-check
// A short confirmation that goes away by itself.

const DURATION = 2500; // ms
let timer = 0;

const part = (/** @type {string} */ id) => /** @type {HTMLElement} */ (document.getElementById(id));

/** Keeps the confirmation perceivable. The open drawer makes the rest inert, and Home hides the composer. */
export function placeToast() {
  const place = part(part('conversation').inert ? 'side' : part('home').hidden ? 'composer' : 'conversation');
  if (part('toast').parentNode !== place) place.append(part('toast'));
}

/** @param {string} sentence */
export function toast(sentence) {
  const line = part('toast');
  line.textContent = sentence;
  clearTimeout(timer);
  timer = setTimeout(() => line.replaceChildren(), DURATION);
}
