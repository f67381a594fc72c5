// @ts-check
// Loads a person's card when it is first needed.

import { orOfferReload } from '../../widgets/lazy.js';

/** @type {typeof import('./person-card.js').openCard} */
export const openCard = async (...parameters) =>
  (await orOfferReload(import('./person-card.js')))?.openCard(...parameters);
