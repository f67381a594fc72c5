// @ts-check
// Tells the user of a post that notifies: through a screen reader, or, in the background, with a notification and a sound.

import { pause } from '../../api/ask.js';
import { plainText } from '../../model/formatting/plain.js';
import { displayName } from '../../model/names/directory.js';
import { groupLabel, notificationTitle } from '../../model/names/push-title.js';
import { isInBackground, notify, speak } from '../../widgets/attention.js';
import { spokenAuthor } from '../../widgets/people/badge.js';
import { isPushOn } from '../push/subscription.js';
import { chime } from './chime.js';
import { placeOf } from './search.js';

const GRACE = 0.5; // seconds that another tab, in which the user is reading the post, has for saying so

/**
 * @param {Post} post
 * @param {import('../../state/store.js').Store} board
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
