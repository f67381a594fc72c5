// @ts-check

/**
 * Applies a `channel` event's settings. A large channel's event names only its owners and moderators.
 * @param {ChannelSettings} settings
 * @param {ChannelSettings} changed Empty if there was no event.
 * @param {{user: string, listsAll: boolean}} view Keeps the user's own membership, or everybody's.
 * @returns {ChannelSettings}
 */
export function withChannelEvent(settings, changed, { user, listsAll }) {
  const { papel: roles, total_membros: total } = changed;
  if (!roles) return { ...settings, ...changed };
  const kept = Object.entries(settings.papel ?? {})
    .filter(([name, role]) => total && role === 'membro' && (listsAll || name === user));
  return { ...settings, ...changed, total_membros: total, total_visitantes: changed.total_visitantes,
    papel: { ...Object.fromEntries(kept), ...roles } };
}

/** @param {ChannelSettings} settings Returns the owners and moderators, sorted. Some may be bots. */
export const moderatorsIn = ({ papel = {} }) =>
  Object.keys(papel).filter((user) => papel[user] !== 'membro').sort();
