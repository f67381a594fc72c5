// @ts-check
// The operator's periods, after which private messages and the posts of all channels expire.

export const DAY_SECONDS = 86_400;

/**
 * Returns the days of a period, or Infinity if it is not set or has yet to take effect.
 * @param {AccountSettings} settings
 * @param {boolean} isPrivate Selects the period for private messages and groups.
 */
export function periodDays(settings, isPrivate) {
  const name = isPrivate ? 'prazo_privadas' : 'prazo_canais';
  return ((settings[`${name}_desde`] ?? 0) <= Date.now() / 1000 && settings[name]) || Infinity;
}
