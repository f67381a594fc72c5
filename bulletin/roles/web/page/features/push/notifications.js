// @ts-check
// Connects an open page with the notifications that the service worker shows.

import { navigate } from '../../basics/navigation.js';
import { isInBackground } from '../../widgets/attention.js';
import { findRegistration, isPushOn } from './subscription.js';

/** @param {string} hash */
const conversationOf = (hash) => hash.split('/')[0];

/**
 * Closes the notifications of the open conversation, and those of none: a test, or the notice of an outdated push.
 * @param {string} user
 */
async function closeThoseInView(user) {
  if (isInBackground() || !isPushOn(user)) return;
  for (const notification of (await (await findRegistration())?.getNotifications()) ?? []) {
    // One that Safari has shown without the worker has only the push's URL.
    const hash = notification.data?.hash ?? new URL('navigate' in notification ? `${notification.navigate}` : '', location.origin).hash;
    if (!hash || conversationOf(hash) === conversationOf(location.hash)) notification.close();
  }
}

/**
 * Opens the post of a clicked notification, and closes a conversation's notification when the user looks at it.
 * @param {string} user
 */
export function followNotifications(user) {
  navigator.serviceWorker.addEventListener('message', ({ data }) => {
    if (data.hash) navigate(data.hash);
  });
  navigator.serviceWorker.startMessages();
  addEventListener('hashchange', () => closeThoseInView(user));
  document.addEventListener('visibilitychange', () => closeThoseInView(user));
  addEventListener('focus', () => closeThoseInView(user));
  closeThoseInView(user);
}
