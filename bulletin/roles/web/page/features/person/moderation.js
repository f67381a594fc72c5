// @ts-check
// What a person's card offers to those who moderate the channel or administer the board.

import { write } from '../../api/ask.js';
import { element } from '../../basics/dom.js';
import { sentenceTable } from '../../basics/sentence-table.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { MUTE_SECONDS } from '../../model/mute-durations.js';
import { displayName } from '../../model/names/directory.js';
import { fetchLostWebhooks, webhookOffer } from '../../widgets/lost-webhooks.js';
import { question } from '../../widgets/question.js';
import { toast } from '../../widgets/toast.js';
import { managePerson } from '../admin/menu.js';
import { removeFromSpace, rosterTitle, staffWarning } from '../../widgets/space-buttons.js';

export const say = sentenceTable({
  mute: 'Mute in {channel}', muteQuestion: 'Mute {name} in {channel}?',
  unmute: 'Unmute in {channel}', unmuteQuestion: 'Unmute {name} in {channel}?',
  promote: 'Make moderator of {channel}', promoteQuestion: 'Make {name} a moderator of {channel}?',
  demote: 'Remove as moderator of {channel}', demoteQuestion: 'Remove {name} as a moderator of {channel}?',
  remove: 'Remove from {channel}', removeQuestion: 'Remove {name} from {channel}?',
  removeSeveralQuestion: 'Remove these {count} people from {channel}?',
  roleQuestion: 'Change the role of {name} to “{role}”?',
  ownerHelp: 'Owners can delete channels and posts, look up who asked any anonymous question here, '
    + 'and remove anybody, including you.',
  moderatorHelp: 'Moderators can delete posts, and look up who asked any anonymous question here.',
  demoteHelp: 'Any bots of theirs with a higher role here are demoted too.',
  manage: 'Manage on the whole board', confirm: 'Confirm', saved: 'Saved',
});

/**
 * Returns the title of the question before a removal. Several people are named in a list below it.
 * @param {string[]} people
 * @param {string} channel
 */
export function removalTexts(people, channel) {
  const names = people.map(displayName);
  if (names.length === 1) return { title: say('removeQuestion', { name: names[0], channel }), list: [] };
  const items = names.map((name) => element('li', {}, element('bdi', {}, name)));
  return {
    title: say('removeSeveralQuestion', { count: names.length, channel }),
    list: [element('div', { className: 'affected' }, element('ul', { tabIndex: 0 }, ...items))],
  };
}

/** @typedef {'mute' | 'unmute' | 'promote' | 'demote' | 'remove'} Change */
/** @typedef {{channel: string, settings: ChannelSettings, owns: boolean, moderates: boolean}} Channel */

/**
 * @param {Replies.Profile} person
 * @param {import('../../state/store.js').Store} board
 * @param {Channel} open The channel in which the card was opened.
 * @returns {HTMLElement[]}
 */
export function moderationButtons(person, board, { channel, settings, owns, moderates }) {
  const { name, administrator, has_password: hasPassword } = person;
  const role = new Map(Object.entries(settings.papel ?? {})).get(name);
  const isMuted = Number(settings.silenciado?.[name]) > Date.now() / 1000;
  const isProtected = role === 'dono' || (role === 'moderador' && settings.espaco);
  const mayMute = channel && moderates && !administrator && (owns || !isProtected);
  const space = settings.espaco;
  const mayAssign = channel && owns && hasPassword && role !== 'dono';
  const duration = element('select', { 'aria-label': sayCommon('howLong') }, ...MUTE_SECONDS
    .map(([label, value]) => element('option', { value, selected: label === 'hour1' }, sayCommon(label))));
  const names = { name: displayName(name), channel: rosterTitle(board, channel) };

  /** @type {(action: Change | 'manage', onclick: () => void) => HTMLElement} */
  const button = (action, onclick) => element('button', {
    type: 'button', id: `card-${action}`, className: action === 'remove' ? 'plain danger' : 'plain', onclick,
  }, say(action, names));
  /**
   * @type {(action: Change, setting: SettingName, value: () => unknown, ...all: HTMLElement[]) => HTMLElement}
   */
  const change = (action, setting, value, ...details) => {
    const title = say(`${action}Question`, names);
    const changesRole = ['promote', 'demote'].includes(action);
    const help = changesRole ? say(action === 'promote' ? 'moderatorHelp' : 'demoteHelp') : '';
    return button(action, async () => {
      const demotes = action === 'demote';
      const shown = demotes ? await staffWarning(board, settings, name) : details;
      const webhooks = webhookOffer(demotes ? await fetchLostWebhooks(name, channel, 'membro') : [], name);
      const send = async () => {
        await write('set', { user: board.user, channel: space || channel, setting, which: name, value: value(),
          ...webhooks.fields() });
        toast(say('saved'));
      };
      question({ title, help, details: [...shown, ...webhooks.details], button: say('confirm'), send });
    });
  };
  const remove = async () => {
    const webhooks = webhookOffer(await fetchLostWebhooks(name, channel), name);
    const send = async () => {
      await write('set', { user: board.user, channel, setting: 'papel', which: name, ...webhooks.fields() });
      toast(say('saved'));
    };
    question({ title: say('removeQuestion', names), details: webhooks.details, button: say('confirm'), send,
      isDestructive: true });
  };
  return name === board.user ? [] : [
    mayMute && !isMuted && change('mute', 'silenciado', () => Number(duration.value), duration),
    mayMute && isMuted && change('unmute', 'silenciado', () => null),
    mayAssign && !board.isRestricted && role !== 'moderador' && change('promote', 'papel', () => 'moderador'),
    mayAssign && role === 'moderador' && change('demote', 'papel', () => 'membro'),
    !space && mayAssign && role && (settings.privado || person.guest) && button('remove', remove),
    space && role && (mayAssign || (moderates && role === 'membro'))
      && button('remove', () => removeFromSpace(space, name)),
    board.settings.administrador && button('manage', () => managePerson(person)),
  ].flatMap((each) => each || []);
}
