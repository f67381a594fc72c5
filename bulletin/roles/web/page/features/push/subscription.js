// @ts-check
// This browser's push subscription. A browser has only one per board, so it belongs to the user who switched it on last.

import { read, write } from '../../api/ask.js';
import { language } from '../../basics/locale.js';
import { local } from '../../basics/storage.js';

const OWNER = 'push';
const PAGE = new URL('.', location.href).href;
const SUBSCRIBER_CACHE = `subscriber ${PAGE}`; // for worker.js, which can't read localStorage

export const hasPushApi = 'serviceWorker' in navigator && 'PushManager' in window && 'Notification' in window;

/** @param {string | null} user */
export const isPushOn = (user) => hasPushApi && Notification.permission === 'granted' && user !== null && local.get(OWNER) === user;

/** Returns this board's registration. That of another board higher up on the same host also covers this page. */
export async function findRegistration() {
  const registration = hasPushApi ? await navigator.serviceWorker.getRegistration(PAGE) : undefined;
  return registration?.scope === PAGE ? registration : undefined;
}

/** Registers the service worker, and waits until it can receive pushes. */
async function activeRegistration() {
  const registration = await navigator.serviceWorker.register('worker.js', { scope: PAGE });
  const worker = registration.active ? null : (registration.installing ?? registration.waiting);
  while (worker && !registration.active && worker.state !== 'redundant') {
    await new Promise((resolve) => worker.addEventListener('statechange', resolve, { once: true }));
  }
  return registration;
}

/** @param {string} text In base64url. */
const toBytes = (text) => Uint8Array.from(atob(text.replace(/-/g, '+').replace(/_/g, '/')), (character) => character.charCodeAt(0));

/**
 * Subscribes this browser, or confirms its subscription, and stores it on the board.
 * @param {string} user
 */
export async function subscribe(user) {
  const key = toBytes((await read('push')).key);
  const { pushManager } = await activeRegistration();
  const old = await pushManager.getSubscription();
  const oldKey = new Uint8Array(old?.options.applicationServerKey ?? new ArrayBuffer(0));
  if (old && oldKey.join() !== key.join()) await old.unsubscribe(); // the board at this address is a new one
  const subscription = await pushManager.subscribe({ userVisibleOnly: true, applicationServerKey: key });
  await write('push', { user, subscription, page: PAGE, language });
  local.set(OWNER, user);
  const subscriber = new Response(JSON.stringify({ user, language, key: [...key] }));
  await caches.open(SUBSCRIBER_CACHE).then((cache) => cache.put(PAGE, subscriber)).catch(console.warn);
}

/**
 * Ends the subscription in the browser, which works while the board is away, and removes the user's notifications.
 * @param {string} user
 */
export async function unsubscribe(user) {
  if (local.get(OWNER) !== user) return;
  local.remove(OWNER);
  await caches.delete(SUBSCRIBER_CACHE).catch(console.warn);
  const registration = await findRegistration();
  for (const notification of (await registration?.getNotifications()) ?? []) notification.close();
  await (await registration?.pushManager.getSubscription())?.unsubscribe();
}
