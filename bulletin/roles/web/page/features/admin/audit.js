// @ts-check
// Turns an entry of the audit log into a sentence.

import { withSpace } from '../../model/formatting/channel-links.js';
import { isPermanent } from '../../model/mute-durations.js';
import { hasClasses, hasTeachers } from '../../model/names/teachers.js';
import { say } from './audit-sentences.js';
import { time } from './times.js';

/** @typedef {LoggedAction} Entry */

/**
 * @param {Entry} entry
 * @param {{user: (name: string) => string, channel: (name: string) => string}} shown How users and channels are named.
 */
export function describeEntry(entry, shown) {
  const { user, ajuste, canal, qual: which, valor: value, space_title: title, channel_title: channelTitle } = entry;
  const setting = ajuste === 'convida' && hasTeachers() ? 'teacher' : ajuste;
  const until = ['silenciado', 'visitante_ate'].includes(setting) && typeof value === 'number' ? value : 0;
  const variant = !value ? '.off' : setting === 'silenciado' && isPermanent(until) ? '.permanent' : `=${value}`;
  const suffix = !canal ? '.without_channel' : which === user ? '.own' : '';
  const keys = [setting + variant, setting].flatMap((key) => [key + suffix, key]);
  const key = keys.find(say.has) ?? 'unknown';
  const channel = title ? say(hasClasses() ? 'class' : 'space', { title })
    : channelTitle ? withSpace(`#${channelTitle}`, entry.in_space ?? '') : shown.channel(canal);
  const where = canal ? say('inChannel', { channel }) : say('onBoard');
  return say(key, { by: user ? shown.user(user) : say('operator'), whom: shown.user(which), which, channel, where, setting, value: `${value}`, until: time(until) });
}
