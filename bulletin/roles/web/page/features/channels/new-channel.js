// @ts-check
// The dialog that creates a channel.

import { Refused, read, write } from '../../api/ask.js';
import { element } from '../../basics/dom.js';
import { say } from '../../basics/sentences.js';
import { question } from '../../widgets/question.js';
import { toast } from '../../widgets/toast.js';
import { newSpaceButton } from '../../widgets/space-buttons.js';
import { KindChoice } from './kind.js';

/**
 * Creates a channel, or accepts an existing one of that name if it is what the user asked for.
 * @param {string} name
 * @param {import('../../state/store.js').Store} board
 * @param {import('./kind.js').Kind} kind
 */
export async function createChannel(name, board, isPrivate = false, kind = 'discussion') {
  const options = {
    private: isPrivate,
    announcements: kind === 'announcements',
    threads: kind === 'threads',
  };
  // `conferir` refuses "Geral" beside "geral".
  const { existente: exists } = await write('channel', {
    channel: name,
    user: board.user,
    ...options,
    conferir: true,
  });
  if (exists) {
    const differs =
      isPrivate || kind !== 'discussion' || (!board.channels.has(name) && (await isClosedChannel(name)));
    if (board.archived.has(name)) throw new Refused({ description: say('channelIsArchived') });
    if (differs) throw new Refused({ description: say('channelExists') });
    toast(say('channelOpened'));
  }
  // Its event may take a second.
  /** @type {ChannelSettings} */
  const settings = { titulo: '', privado: isPrivate, anuncios: options.announcements, fios: options.threads };
  if (!exists && board.hasJoining) settings.papel = { [board.user]: 'dono' };
  if (!board.channels.has(name)) board.apply({ event: 'channel', channel: name, settings });
}

/** @param {string} name Whether it is a private channel of other people. The store doesn't list those. */
async function isClosedChannel(name) {
  const { channels, seqs } = await read('channels', { which: name });
  return seqs[channels.indexOf(name)] === null;
}

/**
 * @param {import('../account/account.js').Account} account
 * @param {(name: string) => void} open
 */
export function askForChannel({ board, proven, channelPolicy }, open) {
  const onlyPrivate = proven && channelPolicy === 'nenhum';
  const field = element('input', {
    id: 'channel-name', dir: 'auto', required: true, autocomplete: 'off', autocapitalize: 'off',
  });
  // Without a password, a private channel would have no owner.
  const box = element('input', {
    id: 'channel-private',
    type: 'checkbox',
    checked: onlyPrivate,
    disabled: !proven || onlyPrivate,
  });
  const kind = new KindChoice(element('fieldset', { id: 'channel-kind', className: 'kinds' }));
  box.onchange = () => {
    const mayAnnounce = channelPolicy !== 'sem_anuncios' || box.checked;
    kind.offer(!proven ? [] : mayAnnounce ? ['threads', 'announcements'] : ['threads']);
  };
  box.onchange();
  const privacy = say(onlyPrivate ? 'onlyPrivate' : proven ? 'onlyMembers' : 'privateNeedsPassword');
  const details = [
    element('label', {}, say('channelName'), field),
    kind.fieldset,
    element('label', { className: 'tick' }, box, element('span', {}, privacy)),
    ...(proven ? [newSpaceButton('space-instead', 'spaceInstead')] : []),
  ];
  const send = async () => {
    const name = field.value.trim().replace(/^#(?=.)/, ''); // the page shows it, so people type it
    await createChannel(name, board, box.checked, kind.value);
    field.closest('dialog')?.close(); // first, so that the composer can take the focus
    open(`#${name}`);
  };
  question({ title: say('newChannel'), details, button: say('create'), send });
}
