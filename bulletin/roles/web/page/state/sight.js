// @ts-check
// Loads everything again when there is a change in what the user may see. No event lists what a guest gains
// or loses, which channels the user is in once joining is switched on, or which profiles a setting hides.

import { hasProfiles } from '../model/names/profiles.js';

/**
 * @param {import('./store.js').Store} store
 * @param {() => unknown} reload
 */
export function reloadWhenSightChanges(store, reload) {
  let sight = '';
  /** @type {Map<string, number>} How many people each of a guest's channels had at its last event. */
  const sizes = new Map();
  store.onChange((change) => {
    const { event } = change;
    // If somebody leaves a guest's channel, the guest may no longer see that person, and gets no events about
    // their profile. So reload, or the cached profile would stay and go stale.
    if (event === 'channel' && change.settings && store.settings.visitante && hasProfiles(store)) {
      const size = change.settings.total_membros ?? Object.keys(change.settings.papel ?? {}).length;
      if (size < (sizes.get(change.channel) ?? Infinity)) reload();
      sizes.set(change.channel, size);
    }
    if (event !== 'settings' && event !== 'board') return;
    const { politica: policy, adesao: joining = false, visitante: isGuest = false, canais: heads = {} } = store.settings;
    const { perfis: profiles, finalidade: purpose } = store.settings;
    const before = sight;
    sight = JSON.stringify([policy, joining, profiles || purpose === 'equipe', isGuest && Object.keys(heads).sort()]);
    if (isGuest) store.here.clear();
    if (store.isLoaded && sight !== before) reload();
  });
}
