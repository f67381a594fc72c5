// @ts-check
// The dialogs that create a space, and another channel in one.

import { Refused, write } from '../../api/ask.js';
import { writeOnce } from '../../api/write-once.js';
import { element } from '../../basics/dom.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { fold } from '../../basics/text.js';
import { question, reason } from '../../widgets/question.js';
import { KindChoice } from '../channels/kind.js';
import { say as sayOfKinds } from '../threads/sentences.js';
import { say as sayOfButtons } from '../../widgets/space-buttons.js';
import { toast } from '../../widgets/toast.js';
import { say } from './sentences.js';

/** @typedef {import('../channels/kind.js').Kind} Kind */

/** @type {Kind[]} */
const DEFAULT_CHANNELS = ['announcements', 'threads', 'discussion'];

/** @type {(properties: object) => HTMLInputElement} */
const textField = (properties) =>
  element('input', { type: 'text', dir: 'auto', required: true, autocomplete: 'off', ...properties });

/** @type {(field: HTMLInputElement, kind: Kind) => {title: string, kind: string}} */
const channelFields = (field, kind) =>
  ({ title: field.value.trim().replace(/^#(?=.)/, ''), kind: kind === 'discussion' ? 'chat' : kind });

/** @param {Kind} kind A default channel, which the user can rename or leave out. */
function channelChoice(kind) {
  const field = textField({ value: say(kind), 'aria-label': say('titleOf', { name: say(kind) }) });
  const box = element('input', { type: 'checkbox', checked: true, 'aria-label': say(kind) });
  box.onchange = () => (field.disabled = !box.checked);
  const help = element('small', { className: 'muted' }, sayOfKinds(`${kind}Help`));
  return {
    row: element('div', { className: 'tick' }, box, field, help),
    chosen: () => (box.checked ? [channelFields(field, kind)] : []),
  };
}

/**
 * A failure is only reported, since sending the form again would find the space's name taken.
 * @param {import('./open.js').Store} board
 * @param {string} space
 */
async function allowAnonymousQuestions({ user, threaded, spaces }, space) {
  const channel = [...threaded].find((each) => spaces.get(each) === space);
  if (!channel) return;
  await write('set', { user, channel, setting: 'anonimas', value: true }).catch((error) => toast(reason(error)));
}

/**
 * @param {import('./open.js').Host} host
 * @param {(space: string) => void} created
 */
export function askForSpace({ board, refresh, go }, created) {
  const placeholder = say('nameHint', { year: new Date().getFullYear() });
  const name = textField({ id: 'space-name', placeholder });
  const choices = DEFAULT_CHANNELS.map(channelChoice);
  const anonymous = element('input', { type: 'checkbox', id: 'space-anonymous' });
  const details = [
    element('label', {}, say('name'), name),
    element('fieldset', { id: 'space-channels' },
      element('legend', {}, sayCommon('channels')), ...choices.map(({ row }) => row)),
    element('label', { className: 'tick' }, anonymous, sayCommon('allowAnonymous')),
  ];
  const send = async () => {
    const channels = choices.flatMap(({ chosen }) => chosen());
    if (!channels.length) throw new Refused({ description: say('noChannels') });
    if (new Set(channels.map((channel) => fold(channel.title))).size < channels.length) {
      throw new Refused({ description: say('sameTitles') });
    }
    const request = { user: board.user, space: name.value.trim(), channels };
    const { space } = await writeOnce('create_space', request).catch((error) => {
      throw error.code === 'nome_em_uso' ? new Refused({ description: say('nameTaken') }) : error;
    });
    await refresh();
    if (anonymous.checked) await allowAnonymousQuestions(board, space);
    if (!name.isConnected) return; // the user has closed the dialog meanwhile
    name.closest('dialog')?.close();
    go(`#${space}`);
    created(space);
  };
  const title = sayOfButtons('newSpace');
  question({ title, help: say('help'), details, button: sayCommon('create'), send });
}

/**
 * @param {import('./open.js').Host} host
 * @param {string} space
 * @param {(channel: string) => void} created
 */
export function askForSpaceChannel({ board, refresh }, space, created) {
  const field = textField({ id: 'channel-name' });
  const kind = new KindChoice(element('fieldset', { id: 'channel-kind', className: 'kinds' }));
  const send = async () => {
    const { channel } =
      await writeOnce('add_space_channel', { user: board.user, space, ...channelFields(field, kind.value) });
    await refresh();
    field.closest('dialog')?.close();
    created(channel);
  };
  question({
    title: say('newChannelIn', { name: board.spaceTitle(space) }),
    details: [element('label', {}, sayCommon('channelName'), field), kind.fieldset],
    button: sayCommon('create'),
    send,
  });
}
