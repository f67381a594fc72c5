// What reaches a person who looks elsewhere: the title, notifications, and what a screen reader says.

import { element, find } from '../basics/dom.js';
import { isShared } from '../basics/shared-computer.js';
import { beginning } from '../basics/text.js';
import { boardName } from './board-name.js';

const SPOKEN_MAX = 1000; // characters; the browser lays them out, although they are invisible

/** Whether the user looks elsewhere. On a phone or a tablet, a visible page is being read even without the keyboard's focus. */
export const isInBackground = () => document.hidden || !(document.hasFocus() || matchMedia('(pointer: coarse)').matches);

// Browsers allow notifications with HTTPS and on the own machine only.
const possible = isSecureContext && 'Notification' in window;

/** Without the person's permission nothing is shown. Null: browsers on Android have the class, but refuse to use it. */
function create(title, options) {
  try {
    return new Notification(title, options);
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    return null;
  }
}

/** Browsers want a click first. */
export function offerNotifications() {
  const button = find('notify');
  button.hidden = !possible || isShared() || Notification.permission !== 'default' || !create('');
  button.onclick = async () => {
    await Notification.requestPermission();
    button.hidden = true;
  };
}

const shown = new Map(); // this page's notifications, by the id of their post

export function closeNotifications() {
  for (const notification of shown.values()) notification.close();
  shown.clear();
}

/** The system keeps a notification, with its text, until it is closed. Once the user is back, the page's badges take over. */
export function closeOutdatedNotifications(board) {
  board.onChange(({ post }) => post?.deleted && shown.get(post.id)?.close());
  for (const type of ['focus', 'visibilitychange']) addEventListener(type, () => isInBackground() || closeNotifications());
  addEventListener('pagehide', closeNotifications); // no later page could close them
}

export function notify(title, body, id, clicked) {
  if (isShared()) return; // the system stores notifications on disk
  if (!possible || Notification.permission !== 'granted') return;
  // Several tabs with the same tag show one notification. The sound is the page's own, which has a switch.
  const notification = create(title, { body: beginning(body, 200), tag: id, icon: 'icon.svg', silent: true });
  if (!notification) return;
  shown.set(id, notification);
  notification.onclick = () => {
    clicked(); // first, or the focus would mark the open conversation as read
    focus();
    notification.close();
  };
}

/** A number: posts for this person. A dot: other unread posts. */
export function title(place, calls, unread) {
  const mark = calls ? `(${calls}) ` : unread ? '• ' : '';
  document.title = `${mark}${place ? `${place} · ` : ''}${boardName()}`;
}

export function speak(sentence) {
  if (find('spoken').childElementCount > 20) return; // nobody listens that fast
  const line = element('p', {}, beginning(sentence, SPOKEN_MAX));
  find('spoken').append(line);
  setTimeout(() => line.remove(), 10000);
}
