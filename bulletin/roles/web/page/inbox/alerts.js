// @ts-check
// Tells the user of a post that notifies: through a screen reader, or, in the background, with a notification and a sound.

import { pause } from '../ask.js';
import { isInBackground, notify, speak } from '../attention.js';
import { plainText } from '../formatting/plain.js';
import { spokenAuthor } from '../names/badge.js';
import { displayName } from '../names/directory.js';
import { groupLabel, notificationTitle } from '../names/push-title.js';
import { isPushOn } from '../push/subscription.js';
import { placeOf } from '../search.js';
import { chime } from './chime.js';

const GRACE = 0.5; // seconds that another tab, in which the user is reading the post, has for saying so

/**
 * @param {Post} post
 * @param {import('../sync/store.js').Store} board
 * @param {object} hooks
 * @param {boolean} hooks.isOpen Whether the post's conversation is open, and so is read out already.
 * @param {() => Promise<boolean>} hooks.confirm Whether the post still notifies.
 * @param {() => void} hooks.open
 */
export async function alertTo(post, board, { isOpen, confirm, open }) {
  const name = placeOf(post, board.user);
  const author = displayName(post.src ?? post.user);
  if (!document.hidden && !isOpen) speak(`${spokenAuthor(post)} (${board.shown(name)}): ${plainText(post)}`);
  await pause(GRACE);
  if (!isInBackground() || isPushOn(board.user) || !(await confirm()) || board.hasRead(post, name)) return;
  const others = board.groups.get(post.channel ?? '')?.filter((user) => user !== board.user && user !== post.user);
  const title = notificationTitle(author, Boolean(post.administrator), name[0] === '#' && !others ? board.shown(name).slice(1) : '');
  notify(others ? `${title} · ${groupLabel(others.map(displayName))}` : title, plainText(post), post.id, open);
  await chime();
}
