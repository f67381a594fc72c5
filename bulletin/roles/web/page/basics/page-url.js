// @ts-check
// The page's URL as other people reach it. On the board's own machine, the address bar may have one that only works there.

let announced = '';

/** @param {string} url */
export const isLoopback = (url) => /^https?:\/\/(localhost|127\.[\d.]+|\[::1\])([:/]|$)/.test(url);

/** @param {string | undefined} url The URL that the board announces for its page, if any. */
export function setPageUrl(url) {
  announced = url ? url.replace(/\/*$/, '/') : '';
}

/** Returns the URL on which links for other people are built. */
export function publicUrl() {
  const here = new URL('.', location.href).href;
  return isLoopback(here) && announced && !isLoopback(announced) ? announced : here;
}

/** @param {string} reminder A board that doesn't know its page's URL ends it with a bare address. */
export const withFullLink = (reminder) =>
  reminder.replace(/[ ](#\S+\/\d+)$/, (_, hash) => ` ${location.origin}${location.pathname}${hash}`);

/**
 * Returns a link to a place on this board under this page's own URL, where the user is logged in. Null for any other link.
 * @param {string} href
 */
export function onThisPage(href) {
  const here = location.origin + location.pathname;
  const page = [here, announced].find((url) => url && href.startsWith(`${url}#`));
  return page ? here + href.slice(page.length) : null;
}
