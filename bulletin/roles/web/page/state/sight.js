// @ts-check
// Loads everything again when the user's sight changes. No event lists what a guest gains or loses.

/**
 * @param {import('./store.js').Store} store
 * @param {() => unknown} reload
 */
export function reloadWhenSightChanges(store, reload) {
  let sight = '';
  store.onChange(({ event }) => {
    if (event !== 'settings' && event !== 'board') return;
    const { politica: policy, visitante: isGuest = false, canais: heads = {} } = store.settings;
    const before = sight;
    sight = JSON.stringify([policy, isGuest && Object.keys(heads).sort()]);
    if (isGuest) store.here.clear();
    if (store.isLoaded && sight !== before) reload();
  });
}
