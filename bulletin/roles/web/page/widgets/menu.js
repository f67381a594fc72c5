// @ts-check
// The menu on the user's avatar. It is a disclosure, not an ARIA menu, so that it can hold links and switches too.

import { find } from '../basics/dom.js';
import { itemForKey } from './arrows.js';

const toggle = /** @type {HTMLElement} */ (find('me'));
const panel = /** @type {HTMLElement} */ (find('my-menu'));

/**
 * Appends entries to a group. A button or a link closes the menu, unless it has the role "switch" or the attribute data-keep-open.
 * @param {'board' | 'account' | 'notifications' | 'help'} group
 * @param {...HTMLElement} entries
 */
export function addToMenu(group, ...entries) {
  panel.querySelector(`[data-group=${group}]`)?.append(...entries);
}

/** @param {boolean} open */
function setOpen(open) {
  if (!open && panel.contains(document.activeElement)) toggle.focus();
  panel.hidden = !open;
  toggle.setAttribute('aria-expanded', String(open));
}

/** @param {KeyboardEvent} event */
function onKey(event) {
  if (panel.hidden || event.altKey) return;
  const controls = [...panel.querySelectorAll('a, button, input')].filter((each) => each.matches(':not(:disabled)') && each.getClientRects().length);
  const index = controls.findIndex((each) => each === document.activeElement);
  const next = itemForKey(event.key, controls, index);
  if (event.key === 'Escape') setOpen(false);
  else if (next === undefined) return;
  else /** @type {HTMLElement} */ (next).focus();
  event.preventDefault();
  event.stopPropagation();
}

/** @param {Event} event */
function closeIfOutside({ target }) {
  if (target instanceof Node && !toggle.contains(target) && !panel.contains(target)) setOpen(false);
}

export function startMenu() {
  toggle.onclick = () => setOpen(panel.hidden);
  toggle.onkeydown = panel.onkeydown = onKey;
  document.addEventListener('pointerdown', closeIfOutside);
  document.addEventListener('focusin', closeIfOutside);
  // In the capture phase, so that a dialog which the entry opens returns the focus to the avatar.
  panel.addEventListener('click', ({ target }) => {
    if (target instanceof Element && target.closest('a, button')?.matches(':not([role=switch], [data-keep-open])')) setOpen(false);
  }, true);
}
