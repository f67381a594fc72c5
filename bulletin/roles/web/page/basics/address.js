// @ts-check
// The page's addresses: #geral is a channel, #@bia a private conversation, #geral/12 a post, and #geral/12/replies its reply chain.
//
// Inside the page, a conversation is named '#geral' or '@bia'.

/** Stands for Home in place of a conversation's name. Its address is #@, and no person has an empty name. */
export const HOME = '@';

/**
 * @typedef {object} Place
 * @property {string} name The conversation.
 * @property {number} [post] A post's `seq` in a channel, or its `clock` in a private conversation.
 * @property {boolean} [chain] Whether only this post's reply chain is shown.
 */

/** @param {string} fragment An address without its #. */
function conversationOf(fragment) {
  const mark = fragment[0] === '@' ? '@' : '#';
  const name = mark === '@' ? fragment.slice(1) : fragment;
  if (!name) return null;
  try {
    return mark + decodeURIComponent(name);
  } catch {
    return mark + name; // typed by hand, with a bare %
  }
}

/**
 * Returns the place that a URL's fragment names, or null if it is empty. A conversation that is really called `geral/12` wins.
 * @param {string} hash
 * @param {(name: string) => boolean} exists
 * @returns {Place | null}
 */
export function parseAddress(hash, exists) {
  const whole = conversationOf(hash.slice(1));
  if (!whole) return null;
  const [, fragment = '', number, chain] = hash.match(/^#(.+)\/0*([1-9]\d{0,14})(\/replies)?$/) ?? [];
  const name = conversationOf(fragment);
  return name && !exists(whole) ? { name, post: Number(number), chain: Boolean(chain) } : { name: whole };
}

/**
 * Returns a conversation's address. Percent-encoding keeps a channel "@x" apart from the person x.
 * @param {string} name
 */
export const address = (name) => `#${name[0] === '@' ? '@' : ''}${encodeURIComponent(name.slice(1))}`;

/**
 * Returns the address of a post or of its reply chain. If a conversation has that very name, the number gets a leading zero.
 * @param {Place} place
 * @param {(name: string) => boolean} exists
 */
export function postAddress({ name, post, chain }, exists) {
  let rest = `${post}${chain ? '/replies' : ''}`;
  while (exists(`${name}/${rest}`)) rest = `0${rest}`;
  return `${address(name)}/${rest}`;
}
