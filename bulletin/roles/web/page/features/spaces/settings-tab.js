// @ts-check
// What a space's owners can do: rename it, add a channel, end or reopen the term, and delete it.

import { write } from '../../api/ask.js';
import { element } from '../../basics/dom.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { fetchSpaces } from '../../state/space-requests.js';
import { actionRow } from '../../widgets/action-row.js';
import { noTeacherWarning } from '../../widgets/last-teacher.js';
import { question } from '../../widgets/question.js';
import { unsentAfterClosing } from '../../widgets/waiting-posts.js';
import { inSpaceOrder } from '../sidebar/channel-groups.js';
import { askToTrash } from '../trash/open.js';
import { askForSpaceChannel } from './create.js';
import { say } from './sentences.js';

/**
 * @param {import('./dialog.js').SpaceDialog} view
 * @returns {import('../../widgets/tabbed-dialog.js').View}
 */
export function settingsTab(view) {
  const { host, user, channel: space } = view;
  const { board } = host;
  /** @type {(setting: SettingName, value: unknown) => Promise<unknown>} */
  const set = (setting, value) =>
    write('set', { user, channel: space, setting, value, whole_space: true }).then(view.load);

  const name = actionRow('rename-space', say('name'), () => {
    const field = element('input', { value: view.title(), required: true, dir: 'auto', autocomplete: 'off' });
    const send = () => set('titulo_espaco', field.value.trim() === space ? null : field.value.trim());
    const details = [element('label', {}, say('name'), field)];
    question({ title: say('rename'), details, button: sayCommon('save'), send });
  });
  const channels = actionRow('add-channel', sayCommon('channels'), () =>
    askForSpaceChannel(host, space, (channel) => {
      view.dialog.close();
      host.go(`#${channel}`);
    }));
  const reopen = async () => {
    const send = () => set('arquivado', null);
    const [listed] = await fetchSpaces(user, { names: [space] });
    if (!listed?.lacks_teacher) return send();
    question({ title: view.title(), details: noTeacherWarning(), button: say('reopen'), send });
  };
  const term = actionRow('archive-space', say('endOfTerm'), () => {
    if (view.settings.arquivado) return view.attempt(reopen);
    const title = say('archiveQuestion', { name: view.title() });
    question({ title, help: say('archiveHelp'), details: unsentAfterClosing(board, [space]),
      button: say('archive'), send: () => set('arquivado', true) });
  });
  const trash = actionRow('trash-space', say('delete'), () =>
    askToTrash(board, space, () => view.dialog.close()));
  trash.button.classList.add('danger');
  trash.update({ label: sayCommon('delete'), explanation: say('deleteHelp') });

  const show = () => {
    const isArchived = Boolean(view.settings.arquivado);
    const own = [...board.spaces.keys()].filter((channel) => board.spaces.get(channel) === space);
    const titles = inSpaceOrder(board, own).map((channel) => board.title(`#${channel}`)).join(', ');
    const isReadOnly = board.isRestricted && !isArchived && view.settings.pode_publicar === false;
    name.update({ label: say('rename'), explanation: view.title(), disabled: isReadOnly });
    channels.update({
      label: sayCommon('newChannel'), explanation: say('channelsHelp', { titles }), disabled: isArchived,
      hidden: board.isRestricted || Boolean(board.settings.visitante),
    });
    const needsTeacher = isArchived && board.isRestricted;
    term.update({
      label: say(isArchived ? 'reopen' : 'archive'),
      explanation: say(needsTeacher ? 'onlyTeachersReopen' : isArchived ? 'reopenHelp' : 'archiveHelp'),
      disabled: needsTeacher,
    });
  };
  show();
  const list = element('ul', { id: 'space-settings', className: 'action-rows' },
    name.row, channels.row, term.row, trash.row);
  const heading = element('h3', { className: 'spoken' }, say('settings'));
  return { content: element('div', {}, heading, list), load: async () => show() };
}
