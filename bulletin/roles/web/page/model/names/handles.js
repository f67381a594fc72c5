// @ts-check
// The names of the board's handles. A handle, such as @oncall, is a named list of people whom its mention reaches.

/** @type {{settings: AccountSettings} | undefined} */
let board;

/** @param {{settings: AccountSettings}} store */
export function findHandlesIn(store) {
  board = store;
}

/** Returns the names, sorted. A guest gets none. */
export const handleNames = () => Object.keys(board?.settings.mencoes_coletivas ?? {}).sort();
