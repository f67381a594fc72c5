// Defines `usabilityProblems()`, for `ScreenCase.check_screen`. It runs before the page's own scripts.
{
  const [WIDTH, HEIGHT] = [320, 256]; // a window of 1280 by 1024 at 400 %
  const HEIGHT_MIN = 120;
  const AS_MODAL = ':where(dialog[open]) { position: fixed; overflow: auto; inset-block: 0; max-width: 100% }';
  const isShown = (node) => node.checkVisibility({ visibilityProperty: true });
  const nameOf = (node) => node.cloneNode().outerHTML.slice(0, 120);
  let focused;
  addEventListener('focusin', ({ target }) => (focused = target), true);
  addEventListener('pointerdown', () => (focused = undefined), true); // a click may give the focus up

  function focusProblems() {
    if (!focused || ![document.body, focused].includes(document.activeElement)) return [];
    const isLost = !isShown(focused) || focused.matches(':disabled, [inert] *');
    return isLost ? [`the focus was lost from ${nameOf(focused)}`] : [];
  }

  /** Resizing the real window would close menus, scroll, and mark posts as read, in the middle of a test. */
  function copyInto({ contentDocument: copy, contentWindow }) {
    const rules = [...document.styleSheets].flatMap((sheet) => [...sheet.cssRules]);
    const sheet = new contentWindow.CSSStyleSheet();
    sheet.replaceSync([AS_MODAL, ...rules.map((rule) => rule.cssText)].join('\n'));
    copy.open();
    copy.write('<!doctype html>');
    copy.close();
    copy.adoptedStyleSheets = [sheet];
    const body = document.implementation.createHTMLDocument().importNode(document.body, true);
    for (const media of body.querySelectorAll('[src], [srcset]')) {
      for (const source of ['src', 'srcset', 'alt']) media.removeAttribute(source); // no request is sent
    }
    for (const dialog of body.querySelectorAll('.beside')) dialog.classList.remove('beside');
    body.querySelector('#list')?.style.setProperty('--room', `${WIDTH}px`); // as the page's script would
    copy.body.replaceWith(body);
    return copy;
  }

  /** The height that can be scrolled into view, without a heading that stays in front. */
  function usableHeight(area) {
    const headings = [...area.querySelectorAll(':scope > header, .day')];
    const sticky = headings.find((each) => getComputedStyle(each).position === 'sticky');
    const { top, bottom } = area.getBoundingClientRect();
    const column = area.closest('#conversation, #side, dialog');
    const scrolls = getComputedStyle(column).overflowY === 'auto';
    const height = scrolls ? bottom - top : Math.min(bottom, HEIGHT) - Math.max(top, 0);
    return Math.round(height - (sticky?.offsetHeight ?? 0));
  }

  function roomProblems(copy) {
    const shown = (selector) => [...copy.querySelectorAll(selector)].filter(isShown);
    const form = shown('#composer.asking:not(.folded)');
    const areas = [
      ...(form.length ? form : shown('#scroller, #home, #threads .scroller')),
      ...copy.querySelectorAll('#lists'), // in the drawer, which may be closed
      ...shown('dialog[open], #found'),
    ];
    const low = areas.filter((area) => area.scrollHeight > area.clientHeight + 1 && usableHeight(area) < HEIGHT_MIN);
    const wide = [...shown('html, #conversation'), ...areas].filter((area) => area.scrollWidth > area.clientWidth + 1);
    return [
      ...low.map((area) => `at ${WIDTH} by ${HEIGHT}, ${nameOf(area)} is ${usableHeight(area)} pixels high`),
      ...wide.map((area) => `at ${WIDTH} by ${HEIGHT}, ${nameOf(area)} scrolls sideways`),
    ];
  }

  /** @returns {Promise<string[]>} What axe-core can't see. */
  window.usabilityProblems = async () => {
    // The page has one frame to move a focus that has lost its element.
    if (focusProblems().length && !document.hidden) await new Promise(requestAnimationFrame);
    const frame = document.createElement('iframe');
    frame.style.cssText = `position: fixed; top: 0; border: 0; width: ${WIDTH}px; height: ${HEIGHT}px`;
    document.documentElement.append(frame);
    try {
      return [...focusProblems(), ...roomProblems(copyInto(frame))];
    } finally {
      frame.remove();
    }
  };
}
