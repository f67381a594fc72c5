// @ts-check
// The menu on the user's avatar. It is a disclosure, not an ARIA menu, so that it can hold links and switches too.

import { Unavailable, ignoreRefusal } from '../api/ask.js';
import { find } from '../basics/dom.js';
import { itemForKey } from './arrows.js';

const toggle = /** @type {HTMLElement} */ (find('me'));
const panel = /** @type {HTMLElement} */ (find('my-menu'));
const submenuButtons = [...panel.querySelectorAll('button')].filter((each) => each.matches('#submenus > *'));

/**
 * Appends entries to a group. A button or a link closes the menu, unless it has the role "switch" or the attribute data-keep-open.
 * @param {'profile' | 'preferences' | 'administration' | 'trash' | 'help'} group
 * @param {...HTMLElement} entries
 */
export function addToMenu(group, ...entries) {
  panel.querySelector(`[data-group=${group}]`)?.append(...entries);
}

/**
 * Decides whether to show an entry each time the menu opens. Without a reply, the entry stays as it was.
 * @param {HTMLElement} entry
 * @param {import('../state/store.js').Store} board
 * @param {() => Promise<unknown>} isUsable
 */
export function showIfUsable(entry, board, isUsable) {
  entry.hidden = true;
  const update = async () => {
    try {
      entry.hidden = !(await isUsable());
    } catch (error) {
      if (!(error instanceof Unavailable)) ignoreRefusal(error);
    }
  };
  panel.addEventListener('opened', update);
  board.onChange(({ event }) => event === 'loaded' && !panel.hidden && update());
}

/** @param {Element | null} chosen The button of the submenu that replaces the top level, or null. */
function showSubmenu(chosen) {
  for (const button of submenuButtons) button.setAttribute('aria-expanded', String(button === chosen));
  panel.classList.toggle('in-submenu', Boolean(chosen));
}

/** @param {HTMLElement} entry Opens the menu at the submenu that has this entry. */
export function openMenuAt(entry) {
  setOpen(true);
  showSubmenu(submenuButtons.find((button) => button.nextElementSibling?.contains(entry)) ?? null);
}

/** @param {boolean} open */
function setOpen(open) {
  if (!open && panel.contains(document.activeElement)) toggle.focus();
  panel.hidden = !open;
  toggle.setAttribute('aria-expanded', String(open));
  if (!open) return;
  showSubmenu(null);
  panel.dispatchEvent(new Event('opened'));
}

/** @param {KeyboardEvent} event */
function onKey(event) {
  if (panel.hidden || event.altKey) return;
  const controls = [...panel.querySelectorAll('a, button, input')].filter((each) => each.matches(':not(:disabled)') && each.getClientRects().length);
  const index = controls.findIndex((each) => each === document.activeElement);
  const next = itemForKey(event.key, controls, index);
  const back = submenuButtons.find((button) => button.matches('[aria-expanded=true]'));
  if (event.key === 'Escape' && back) {
    back.focus();
    showSubmenu(null);
  } else if (event.key === 'Escape') setOpen(false);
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
  toggle.onclick = () => {
    // If the focus stayed elsewhere, its next move would close the menu. Safari doesn't focus a clicked
    // button, and a conversation that opens in the middle of the click takes the focus.
    toggle.focus();
    setOpen(Boolean(panel.hidden));
  };
  for (const button of submenuButtons) {
    button.dataset.keepOpen = '';
    button.onclick = () => showSubmenu(panel.matches('.in-submenu') ? null : button);
  }
  toggle.onkeydown = panel.onkeydown = onKey;
  document.addEventListener('pointerdown', closeIfOutside);
  document.addEventListener('focusin', closeIfOutside);
  // In the capture phase, so that a dialog which the entry opens returns the focus to the avatar.
  panel.addEventListener('click', ({ target }) => {
    if (target instanceof Element && target.closest('a, button')?.matches(':not([role=switch], [data-keep-open])')) setOpen(false);
  }, true);
}
