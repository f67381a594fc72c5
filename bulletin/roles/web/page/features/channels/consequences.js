// @ts-check
// Says what changes of a channel's settings would do that can't simply be taken back.

import { say } from './sentences.js';

/**
 * @param {{setting: SettingName, value: any}[]} changes
 * @param {ChannelSettings} settings As they are now.
 * @param {import('../../state/store.js').Store} board
 * @returns {string[]} Empty if no confirmation is needed.
 */
export function consequences(changes, { papel: roles = {}, guardar_dias: days }, board) {
  return changes.flatMap(({ setting, value }) => {
    if (setting === 'guardar_dias' && value && value < (days ?? Infinity)) {
      return say('deletesOlder', { count: value });
    }
    if (setting !== 'privado') return [];
    if (!value) return say('becomesPublic');
    const count = board.others()
      .filter((user) => !Object.hasOwn(roles, user) && !board.profiles.get(user)?.guest).length;
    return [
      say('becomesPrivate', { count: board.directory.isComplete ? count : say('allOthers') }),
      ...(Object.hasOwn(roles, board.user) ? [] : [say('locksYouOut')]),
    ];
  });
}
