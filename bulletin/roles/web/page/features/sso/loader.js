// @ts-check
// Loads single sign-on on demand, so that a board without a provider downloads none of it.

import { orOfferReload } from '../../widgets/lazy.js';
import { connectProviderButton } from '../../widgets/provider-login.js';

/** Completes a login if the address has a provider's response. Returns the user, or an empty string. */
export async function arriveFromProvider() {
  const query = new URLSearchParams(location.search);
  if (!query.has('state') || !(query.has('code') || query.has('error'))) return '';
  return (await orOfferReload(import('./arrival.js')))?.completeLogin() ?? '';
}

export const offerProviderButton = () => connectProviderButton(async (...parameters) =>
  (await orOfferReload(import('./button.js')))?.addProviderButton(...parameters));

/** @param {import('../account/account.js').Account} account */
export function offerProviderMenu(account) {
  /** @type {Promise<void> | undefined} */
  let loading;
  account.onChange(() => {
    if (!account.board.settings.provedor) return;
    loading ??= import('./account.js').then((module) => module.followProvider(account), console.warn);
  });
}
