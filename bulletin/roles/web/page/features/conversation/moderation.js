// @ts-check
// What a person's card offers to those who moderate the channel or administer the board.

import { write } from '../../api/ask.js';
import { element } from '../../basics/dom.js';
import { sentenceTable } from '../../basics/sentence-table.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { MUTE_SECONDS } from '../../model/mute-durations.js';
import { displayName } from '../../model/names/directory.js';
import { question } from '../../widgets/question.js';
import { toast } from '../../widgets/toast.js';
import { managePerson } from '../admin/menu.js';

const say = sentenceTable({
  mute: 'Mute in {channel}', unmute: 'Unmute in {channel}', remove: 'Remove from {channel}',
  promote: 'Make moderator of {channel}', demote: 'End moderation of {channel}',
  manage: 'Manage on the whole board', confirm: 'Confirm', saved: 'Saved',
}, {
  mute: 'Silenciar em {channel}', unmute: 'Deixar de silenciar em {channel}', remove: 'Remover de {channel}',
  promote: 'Tornar moderador de {channel}', demote: 'Retirar a moderação de {channel}',
  manage: 'Gerenciar em todo o mural', confirm: 'Confirmar', saved: 'Salvo',
});

/** @typedef {{channel: string, settings: ChannelSettings, owns: boolean, moderates: boolean}} Channel */

/**
 * @param {import('../admin/people.js').Person} person
 * @param {import('../../state/store.js').Store} board
 * @param {Channel} open The channel in which the card was opened.
 * @returns {HTMLElement[]}
 */
export function moderationButtons(person, board, { channel, settings, owns, moderates }) {
  const { name, administrator, has_password: hasPassword } = person;
  const role = new Map(Object.entries(settings.papel ?? {})).get(name);
  const isMuted = Number(settings.silenciado?.[name]) > Date.now() / 1000;
  const mayMute = channel && moderates && !administrator && (owns || role !== 'dono');
  const mayAssign = channel && owns && hasPassword && role !== 'dono';
  const duration = element('select', { 'aria-label': sayCommon('howLong') }, ...Object.entries(MUTE_SECONDS)
    .map(([label, value]) => element('option', { value, selected: label === 'hour1' }, sayCommon(label))));

  /** @type {(action: Parameters<typeof say>[0], onclick: (label: string) => void) => HTMLElement} */
  const button = (action, onclick) => {
    const label = say(action, { channel: board.shown(`#${channel}`) });
    return element('button',
      { type: 'button', id: `card-${action}`, className: 'plain', onclick: () => onclick(label) }, label);
  };
  /** @type {(setting: string, value: () => unknown, ...details: HTMLElement[]) => (title: string) => void} */
  const ask = (setting, value, ...details) => (title) => {
    const send = () =>
      write('set', { user: board.user, channel, setting, which: name, value: value() }).then(() =>
        toast(say('saved')),
      );
    question({ title, help: displayName(name), details, button: say('confirm'), send });
  };
  return name === board.user ? [] : [
    mayMute && !isMuted && button('mute', ask('silenciado', () => Number(duration.value), duration)),
    mayMute && isMuted && button('unmute', ask('silenciado', () => null)),
    mayAssign && role !== 'moderador' && button('promote', ask('papel', () => 'moderador')),
    mayAssign && role === 'moderador' && button('demote', ask('papel', () => 'membro')),
    mayAssign && role && settings.privado && button('remove', ask('papel', () => null)),
    board.settings.administrador && button('manage', () => managePerson(person)),
  ].flatMap((each) => each || []);
}
