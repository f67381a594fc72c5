// @ts-check
// The address of an attachment. People copy it, so it names nobody: a cookie says who is asking.

import { publicUrl } from '../basics/page-url.js';
import { announceUser } from '../basics/storage.js';
import { path } from '../model/files.js';

const MIDDLE_BUTTON = 1;

/** @type {(file: Attachment, user: string) => string} */
export function fileAddress(file, user) {
  return announceUser() === user ? path(file) : `${path(file)}?user=${encodeURIComponent(user)}`;
}

/**
 * A file's link has the board's public URL when it is copied or dragged, as with Copy link.
 * It has this page's URL when it is clicked, because the user is logged in here.
 * The context menu's other items get the public URL too, since a page can't tell which one is chosen.
 */
export function shareFileLinks() {
  const here = new URL('.', location.href).href;
  /** @type {(event: Event, from: string, to: string) => void} */
  const rebase = ({ target }, from, to) => {
    const link = target instanceof Element ? target.closest('a') : null;
    if (link?.href.startsWith(`${from}api/file/`)) link.href = to + link.href.slice(from.length);
  };
  /** @param {Event} event */
  const share = (event) => rebase(event, here, publicUrl());
  /** @param {Event} event */
  const follow = (event) => rebase(event, publicUrl(), here);
  // By `dragstart`, the browser has already read the link.
  addEventListener('mousedown', (event) => (event.button === MIDDLE_BUTTON ? follow : share)(event), true);
  addEventListener('contextmenu', share, true);
  addEventListener('click', follow, true);
}
