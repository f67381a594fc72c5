// @ts-check
// The keyboard in a list of posts. The list is one stop for Tab, and the arrows move between its posts.

const CONTROLS = 'a[href], button, input, video, [tabindex]';
/** Milliseconds. If Orca hears of the caret before the focus, it says nothing about the post. */
const CARET_DELAY = 300;

/** @param {HTMLElement} post A caret that is already in it belongs to a screen reader's browse mode. */
function bringCaretTo(post) {
  const selection = getSelection();
  if (post !== document.activeElement || !selection?.isCollapsed) return;
  if (!post.contains(selection.anchorNode)) selection.collapse(post);
}

/**
 * @param {HTMLElement} list
 * @param {() => HTMLElement[]} posts Without those in the outbox, whose buttons are always stops.
 * @param {() => HTMLElement | undefined} entry The post at which Tab enters the list.
 */
export function startPostKeys(list, posts, entry) {
  list.addEventListener('keydown', (event) => {
    const target = /** @type {HTMLElement} */ (event.target);
    const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
    const all = posts();
    const at = all.findIndex((post) => post.contains(target));
    if (!step || event.altKey || at < 0 || target.matches('video, .option')) return; // they use the arrows
    event.preventDefault();
    focusPost(all[at + step]);
  });
  // Orca reads on from the caret, which Chromium would leave in the message field.
  list.addEventListener('focusin', (event) => {
    const target = /** @type {HTMLElement} */ (event.target);
    if (target.matches('.post:focus-visible')) setTimeout(() => bringCaretTo(target), CARET_DELAY);
  });
  const scroller = /** @type {HTMLElement} */ (list.parentElement);
  scroller.addEventListener('keydown', (event) => {
    if (event.target !== scroller || event.altKey || !['ArrowUp', 'ArrowDown'].includes(event.key)) return;
    event.preventDefault();
    focusPost(entry());
  });
  // Posts get their controls at many times, such as when a picture fails. Only Tab needs them in order.
  addEventListener('keydown', ({ key }) => {
    if (key !== 'Tab') return;
    const all = posts();
    const focused = all.find((post) => post.contains(document.activeElement));
    const stop = focused ?? entry();
    for (const post of all) {
      post.tabIndex = post === stop ? 0 : -1;
      for (const control of post.querySelectorAll(CONTROLS)) {
        const isShown = !control.matches('.post:not(.first) .who');
        control.setAttribute('tabindex', post === focused && isShown ? '0' : '-1');
      }
    }
  }, true);

  /** @param {HTMLElement | undefined} post One that is taller than the list shows its beginning. */
  function focusPost(post) {
    post?.focus({ preventScroll: true });
    post?.scrollIntoView({ block: post.offsetHeight > scroller.clientHeight ? 'start' : 'nearest' });
  }
}
