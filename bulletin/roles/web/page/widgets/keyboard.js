// @ts-check
// The keys that work alike everywhere: typing goes to the nearest field, and arrows move through lists.

import { itemForKey } from './arrows.js';
import { dismiss, wouldLoseText } from './dismissal.js';

const TAKES_TEXT = 'input:not([type=checkbox], [type=radio]), textarea, select, video, audio';
const LIST_ITEMS = 'input[type=search], li > :is(a, button):first-child, .entries button, .option';
const LISTS = 'dialog, #side, .poll';

/** @type {(scope: ParentNode, selector: string) => HTMLElement[]} */
const visible = (scope, selector) =>
  [.../** @type {NodeListOf<HTMLElement>} */ (scope.querySelectorAll(selector))].filter(
    (each) => each.getClientRects().length,
  );

/** @param {KeyboardEvent} event */
function moveInList(event) {
  const target = /** @type {HTMLElement} */ (event.target);
  const list = target.closest(LISTS);
  if (!list || event.altKey || !event.key.startsWith('Arrow')) return;
  if (target.matches(`${TAKES_TEXT}, [type=radio]`) && !target.matches(LIST_ITEMS)) return;
  const items = visible(list, LIST_ITEMS);
  const next = itemForKey(event.key, items, items.indexOf(target));
  if (!next) return;
  next.focus();
  event.preventDefault();
}

/** @param {KeyboardEvent} event Whether it types or pastes. Windows reports AltGr as Ctrl and Alt. */
function isTyping({ key, ctrlKey, metaKey, altKey }) {
  if ((ctrlKey && !altKey) || metaKey) return key === 'v';
  return key === 'Dead' || (key.length === 1 && key !== ' ');
}

/**
 * Calls the listener as soon as a dialog has closed and returned the focus. The `close` event is too late:
 * Chromium sends it with the next frame, so on a slow device a key can arrive first.
 * @param {() => void} listener
 */
function afterDialogCloses(listener) {
  new MutationObserver((changes) => {
    if (!changes.some(({ target }) => target instanceof HTMLDialogElement && !target.open)) return;
    // If the browser closes the dialog, as on Esc, the observer runs before the focus has returned.
    // If no focus returns, the listener runs at the next change of focus.
    if (document.activeElement === document.body) addEventListener('focusin', listener, { once: true });
    else listener();
  }).observe(document.body, { subtree: true, attributeFilter: ['open'] });
}

/** When a dialog returns the focus to a field, Chromium drops what is typed until it is focused again. */
function refocusField() {
  const field = /** @type {HTMLElement | null} */ (document.activeElement);
  if (!field?.matches(TAKES_TEXT)) return;
  field.blur();
  field.focus();
}

/** @param {HTMLElement} composer */
export function startKeyboard(composer) {
  /** @type {Element | null} What a pointer has focused. Who got there by keyboard keeps Space and Enter. */
  let clicked = null;
  let isPointing = false;
  const noteFocus = () => isPointing && (clicked = document.activeElement);
  addEventListener('pointerdown', () => (isPointing = true), true);
  addEventListener('keydown', () => (isPointing = false), true);
  addEventListener('pointerup', noteFocus, true);
  afterDialogCloses(() => {
    noteFocus(); // a dialog returns the focus to the button that opened it
    refocusField();
  });
  document.addEventListener('keydown', (event) => {
    const target = /** @type {HTMLElement} */ (event.target);
    if (!event.key || event.defaultPrevented) return; // autofill sends events without a key
    if (event.key === 'Tab' || event.key.startsWith('Arrow')) clicked = null;
    const dialog = target.closest('dialog');
    // A search field would take the first Escape for itself, and only modal dialogs close on it by default.
    if (event.key === 'Escape' && dialog
      && (target.matches('[type=search]') || dialog.matches('.beside') || wouldLoseText(dialog))) {
      event.preventDefault();
      return dismiss(dialog);
    }
    moveInList(event);
    const presses = [' ', 'Enter'].includes(event.key) && target === clicked && !dialog;
    if (target.matches(TAKES_TEXT) || !(presses || isTyping(event))) return;
    // After a click on a list's item, the user writes in what it opened. A form's controls keep their field.
    const list = (target !== clicked || target.closest('form')) && target.closest(LISTS);
    const field = (list && visible(list, 'input[type=search]')[0]) || composer;
    field.focus(); // it does nothing while the composer is hidden, or behind a modal dialog
    if (presses && (document.activeElement === field || target.matches('a, button'))) event.preventDefault();
  });
}
