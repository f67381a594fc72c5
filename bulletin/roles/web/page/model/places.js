// @ts-check
// Names the places of posts. '#geral' is a channel, '@bia' a private conversation, and '12#geral' the thread
// whose root, its first post, has the number 12.

import { THREAD_LIST } from '../basics/limits.js';

/** Stands for the root in the name of a channel's list of threads. */
export const LIST = THREAD_LIST;
/** Stands for the root in the name of a channel's pinned posts. */
export const PINS = -1;

/** Replaces the `seq` after which the user follows a thread, if they have stopped. */
export const UNFOLLOWED = 0;

/** @type {(post: {channel?: string, src?: string, dst?: string}, me: string) => string} */
export const placeOf = ({ channel, src, dst }, me) =>
  (channel ? `#${channel}` : `@${(src ?? me) === me ? dst : src}`);

/** @type {(post: Post) => number | undefined} Imported and old replies don't store their root. */
export const rootOf = (post) => (post.responde ? post.thread : post.seq);

/** @type {(name: string, root?: number) => string} */
export const placeKey = (name, root) => `${root ?? ''}${name}`;

/** @param {string} key */
export function parsePlace(key) {
  const sign = key.search(/[#@]/);
  return { name: key.slice(sign), root: sign ? Number(key.slice(0, sign)) : undefined };
}

/** @param {string} key The board's name for a thread, such as 'geral 12'. */
export const fromThreadKey = (key) => key.replace(/^(.*) (\d+)$/s, '$2#$1');
