// @ts-check
// Loads everything again when the user's sight changes. No event lists what a guest gains or loses, or
// which channels the user is in once the board lets people join them, or the profiles that a switch hides.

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
    // Whoever leaves a guest's sight must take their profile along, since no event tells of its later changes.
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
