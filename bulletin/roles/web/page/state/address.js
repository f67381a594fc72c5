// @ts-check
// Resolves an ambiguous address with the store's names, which are only a cache of the board's people.

import { parseAddress } from '../basics/address.js';

/**
 * Returns the place that a URL's fragment names, or null if it is empty.
 * '@bia/12' is a post, unless somebody is known to have that whole name, or there is no bia.
 * @param {string} hash
 * @param {import('./store.js').Store} store
 */
export function resolveAddress(hash, store) {
  const place = parseAddress(hash, (name) => store.exists(name));
  return place?.post && !store.mayExist(place.name) ? parseAddress(hash, store.mayExist) : place;
}
