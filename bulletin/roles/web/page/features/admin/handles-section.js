// @ts-check
// The list in which administrators create and delete handles.

import { write } from '../../api/ask.js';
import { arrange, element } from '../../basics/dom.js';
import { question, reason } from '../../widgets/question.js';
import { openHandle } from '../handles/open.js';
import { say } from '../handles/sentences.js';

/** @param {import('./dialog.js').AdminDialog} admin */
export function handlesSection(admin) {
  const { user, account: { board } } = admin;
  const list = element('ul', { className: 'action-rows' });
  const field = element('input', { id: 'handle-name', required: true, dir: 'auto', autocomplete: 'off',
    autocapitalize: 'off', spellcheck: false, placeholder: say('name'), 'aria-label': say('name') });
  const problem = element('p', { className: 'error', role: 'alert' });

  const askToRemove = (/** @type {string} */ name) => question({
    title: say('removeQuestion', { name }),
    help: say('removeHelp'),
    button: say('remove'),
    isDestructive: true,
    focusesCancel: true,
    send: async () => {
      await write('set_handle', { user, name, remove: true });
      await admin.reload();
      document.getElementById('question')?.addEventListener('close', () => field.focus(), { once: true });
    },
  });

  const createRow = (/** @type {{key: string}} */ { key: name }) => element('li', {},
    element('div', {}, element('bdi', {}, `@${name}`)),
    element('div', { className: 'controls' },
      element('button', { type: 'button', className: 'outlined', 'aria-label': say('peopleOf', { name }),
        onclick: () => openHandle(board, name) }, say('showPeople')),
      element('button', { type: 'button', className: 'outlined danger', 'aria-label': say('removeNamed', { name }),
        onclick: () => askToRemove(name) }, say('remove'))));

  const onsubmit = async (/** @type {Event} */ event) => {
    event.preventDefault();
    const name = field.value.trim().replace(/^[@＠]/, '').toLowerCase().normalize();
    problem.textContent = '';
    try {
      await write('set_handle', { user, name });
    } catch (error) {
      problem.textContent = reason(error); // the dialog's own error line is too far above to be seen
      return;
    }
    field.value = '';
    admin.reload();
    openHandle(board, name);
  };

  const section = element('section', { id: 'handles', hidden: true },
    element('h3', {}, say('handles')), element('small', { className: 'muted' }, say('handlesHelp')), list,
    element('form', { className: 'controls', onsubmit }, field,
      element('button', { className: 'outlined' }, say('create'))),
    problem);
  return {
    section,
    /** @param {AccountSettings} settings */
    show({ mencoes_coletivas: handles = {} }) {
      section.hidden = !board.supports('set_handle');
      arrange(list, Object.keys(handles).sort().map((key) => ({ key })), createRow, undefined);
    },
  };
}
