// @ts-check
// Connects an open page with the notifications that the service worker shows.

import { findRegistration, isPushOn } from './subscription.js';

/** @param {string} hash */
const conversationOf = (hash) => hash.split('/')[0];

/** @param {string} user */
async function closeThoseInView(user) {
  if (document.hidden || !isPushOn(user)) return;
  for (const notification of (await (await findRegistration())?.getNotifications()) ?? []) {
    if (notification.data?.hash && conversationOf(notification.data.hash) === conversationOf(location.hash)) notification.close();
  }
}

/**
 * Opens the post of a clicked notification, and closes a conversation's notification when the user looks at it.
 * @param {string} user
 */
export function followNotifications(user) {
  navigator.serviceWorker.addEventListener('message', ({ data }) => {
    if (data.hash) location.hash = data.hash;
  });
  navigator.serviceWorker.startMessages();
  addEventListener('hashchange', () => closeThoseInView(user));
  document.addEventListener('visibilitychange', () => closeThoseInView(user));
  closeThoseInView(user);
}
