// @ts-check
// Keeps the focus on the page when the element that has it is removed, hidden or disabled.
//
// Browsers drop it to <body>. A screen reader then says nothing, and the keys of a list or a dialog stop working.

import { element, find } from '../basics/dom.js';

const ANNOUNCEMENT_DELAY = 400; // milliseconds; a screen reader ignores the text with which a live region appears
/** The focus goes to a container, because a second Enter would press a neighbouring button. */
const CONTAINERS = '[tabindex], dialog, form:not(#composer), section, li, nav';
const MAIN_AREAS = ['#scroller', '#home', '#threads .card[tabindex="0"]', '#threads .scroller', 'main'];

/** @param {Element} node */
const isUsable = (node) =>
  node.getClientRects().length > 0 &&
  getComputedStyle(node).visibility === 'visible' &&
  !node.matches(':disabled, [inert], [inert] *');

/**
 * Returns whether the element took the focus, which it can't behind a modal dialog.
 * @param {HTMLElement} node It needn't be focusable.
 */
function focusContainer(node) {
  const restore = node.hasAttribute('tabindex') ? () => {} : () => node.removeAttribute('tabindex');
  if (!node.hasAttribute('tabindex')) node.tabIndex = -1;
  node.focus({ preventScroll: true });
  const hasFocus = document.activeElement === node;
  if (hasFocus) node.addEventListener('blur', restore, { once: true });
  else restore();
  return hasFocus;
}

/** Focuses what the page is about: the posts, the threads, Home, or the screen before the login. */
export function focusMainArea() {
  const areas = MAIN_AREAS.flatMap((selector) => [...document.querySelectorAll(selector)]);
  const area = areas.find(isUsable);
  if (area) focusContainer(/** @type {HTMLElement} */ (area));
}

/** In a short window, a bar that appears above the message field would push it off the screen. */
function keepFieldInView() {
  const column = /** @type {HTMLElement} */ (document.getElementById('conversation'));
  const observer = new ResizeObserver(() => {
    if (column.scrollHeight <= column.clientHeight) return;
    column.querySelector('#composer :focus')?.scrollIntoView({ block: 'nearest' });
  });
  for (const bar of column.children) observer.observe(bar);
}

/**
 * Orca says nothing when a modal dialog opens with the focus on a button, not even "Delete this post?".
 * @param {Element} dialog
 */
function announceDialog(dialog) {
  if (!dialog.matches('dialog:modal') || dialog.querySelector(':is(input, textarea):focus')) return;
  const line = element('span', { className: 'spoken', 'aria-live': 'polite' }); // dialogs style their `div`s
  dialog.append(line);
  setTimeout(() => {
    const ids = ['aria-labelledby', 'aria-describedby'].flatMap((name) => dialog.getAttribute(name)?.split(' ') ?? []);
    const parts = [dialog, ...ids.map(find), dialog.querySelector('button:focus')];
    const texts = parts.map((part) => part?.getAttribute('aria-label') ?? (part !== dialog && part?.textContent));
    line.textContent = texts.filter(Boolean).join('. ');
  }, ANNOUNCEMENT_DELAY);
  dialog.addEventListener('close', () => line.remove(), { once: true });
  dialog.addEventListener('focusin', () => line.remove(), { once: true });
}

export function keepFocus() {
  /** @type {HTMLElement[]} The element that had the focus last, and its ancestors at that time. */
  let path = [];
  /** @type {{button: HTMLElement, container: Element | null} | undefined} A button that waits for its request. */
  let disabled;
  let isDue = false;

  function rescue() {
    isDue = false;
    if (disabled?.container !== document.activeElement) disabled = undefined;
    else if (isUsable(disabled.button)) disabled.button.focus({ preventScroll: true });
    const [last, ...ancestors] = path;
    const { activeElement, body } = document;
    if (!last || (activeElement !== body && activeElement !== last)) return;
    if (isUsable(last)) {
      if (activeElement === body) path = []; // the user has clicked beside it
      return;
    }
    const containers = ancestors.filter((each) => each.matches(CONTAINERS) && isUsable(each));
    const modals = [...document.querySelectorAll('dialog')].filter((each) => each.matches(':modal'));
    if (![...containers, ...modals].some(focusContainer)) focusMainArea();
    if (last.matches(':disabled')) disabled = { button: last, container: document.activeElement };
  }

  // Waiting for the frame lets the code that hid the element choose a better place first.
  function rescueSoon() {
    if (!isDue) requestAnimationFrame(rescue);
    isDue = true;
  }

  addEventListener('focusin', (event) => {
    path = event.composedPath().filter((each) => each instanceof HTMLElement);
  });
  addEventListener('focusout', rescueSoon);
  const { classList } = document.documentElement;
  addEventListener('keydown', ({ key }) => key === 'Tab' && classList.add('tabbing'), true);
  addEventListener('pointerdown', () => classList.remove('tabbing'), true);
  keepFieldInView();
  new MutationObserver((changes) => new Set(changes.map(({ target }) => /** @type {Element} */ (target))).forEach(announceDialog))
    .observe(document.body, { subtree: true, attributeFilter: ['open'] });
  // Firefox and Safari send no event when the focused element goes.
  new MutationObserver(rescueSoon).observe(document.body, {
    subtree: true,
    childList: true,
    attributeFilter: ['hidden', 'class', 'disabled', 'inert', 'open'],
  });
}
