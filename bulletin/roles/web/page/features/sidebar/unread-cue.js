// @ts-check
// Points to mentions, announcements and private messages that are scrolled out of the sidebar's view.

import { bisect } from '../../basics/bisect.js';

const DOCKED_MAX = 3;

/**
 * Returns a function that updates the two buttons, which must be called after the list has changed.
 * @param {HTMLElement} list
 * @param {HTMLElement} above
 * @param {HTMLElement} below
 * @param {(names: string[]) => void} dock Shows private conversations over the list's lower edge.
 */
export function unreadCue(list, above, below, dock) {
  /**
   * @param {HTMLElement} button
   * @param {Element | undefined} badge
   */
  const point = (button, badge) => {
    button.toggleAttribute('hidden', !badge);
    button.onclick = () => {
      badge?.scrollIntoView({ block: 'center' });
      badge?.closest('a')?.focus({ preventScroll: true });
    };
  };
  const update = () => {
    const { top, bottom } = list.getBoundingClientRect();
    const badges = [...list.querySelectorAll('.calls:not([hidden])')];
    const higher = badges.slice(0, bisect(badges, (badge) => badge.getBoundingClientRect().bottom >= top));
    const lower = badges.slice(bisect(badges, (badge) => badge.getBoundingClientRect().top > bottom));
    const docked = [...higher, ...lower].filter((badge) => badge.closest('#people, #starred')).slice(0, DOCKED_MAX);
    dock(docked.map((badge) => badge.closest('li')?.dataset.key ?? ''));
    point(above, higher.reverse().find((badge) => !docked.includes(badge)));
    point(below, lower.find((badge) => !docked.includes(badge)));
  };
  list.addEventListener('scroll', update, { passive: true });
  new ResizeObserver(update).observe(list);
  return update;
}
