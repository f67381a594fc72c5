// @ts-check
// A short confirmation that goes away by itself.

const DURATION = 2500; // ms
let timer = 0;

const part = (/** @type {string} */ id) => /** @type {HTMLElement} */ (document.getElementById(id));

/** Moves the confirmation out of the page that the drawer makes inert, or the composer that Home hides. */
export function placeToast() {
  const isDrawerOpen = part('conversation').inert;
  const isHomeOpen = !part('home').hidden;
  const place = part(isDrawerOpen ? 'side' : isHomeOpen ? 'conversation' : 'composer');
  if (part('toast').parentNode !== place) place.append(part('toast'));
}

/** @param {string} sentence */
export function toast(sentence) {
  const line = part('toast');
  line.textContent = sentence;
  clearTimeout(timer);
  timer = setTimeout(() => line.replaceChildren(), DURATION);
}
