// @ts-check
// Loads everything again when the user's sight changes. No event lists what a guest gains or loses, or
// which channels the user is in once the board lets people join them, or the profiles that a switch hides.

/**
 * @param {import('./store.js').Store} store
 * @param {() => unknown} reload
 */
export function reloadWhenSightChanges(store, reload) {
  let sight = '';
  store.onChange(({ event }) => {
    if (event !== 'settings' && event !== 'board') return;
    const { politica: policy, adesao: joining = false, visitante: isGuest = false, canais: heads = {} } = store.settings;
    const { perfis: profiles, finalidade: purpose } = store.settings;
    const before = sight;
    sight = JSON.stringify([policy, joining, profiles || purpose === 'equipe', isGuest && Object.keys(heads).sort()]);
    if (isGuest) store.here.clear();
    if (store.isLoaded && sight !== before) reload();
  });
}
