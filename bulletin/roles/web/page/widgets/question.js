// A question in a dialog: a title, perhaps fields, and a button.

import { ProxyLoginNeeded, Refused, Unavailable } from '../api/ask.js';
import { element, find } from '../basics/dom.js';
import { say } from '../basics/sentences.js';

/** What to tell a person about a request that failed. */
export function reason(error) {
  if (error instanceof Refused) return error.message;
  if (error instanceof ProxyLoginNeeded) return say('proxyLogin');
  if (error instanceof Unavailable) return say('noAnswer');
  throw error;
}

/**
 * `fields` are properties of inputs, each with a label. send(...values) is called for the answer. If it throws because the board refuses,
 * the dialog stays and says why. `user` is for password managers. `details` come after the help.
 * Without `send`, it is a notice, which has no Cancel. `isDestructive` makes the button red.
 * `busyCancel` is the label of Cancel while `send` runs. It is Close by default, since a request can't be called back.
 */
export function question({ title, help = /** @type {string | Node} */ (''), user = '',
  details = /** @type {HTMLElement[]} */ ([]), fields = /** @type {object[]} */ ([]), button,
  send = /** @type {Function | null} */ (null), focusesCancel = false, isDestructive = false,
  busyCancel = say('close') }) {
  const dialog = find('question');
  const problem = element('p', { className: 'error', role: 'alert' });
  const inputs = fields.map(({ label, ...properties }) => element('input', { required: true, dir: 'auto', ...properties }));
  const answer = element('button', { className: isDestructive ? 'danger' : '' }, button);
  const cancel = element('button', { type: 'button', className: 'plain', onclick: () => dialog.close() }, say('cancel'));
  const form = element('form', {},
    element('h2', { id: 'question-title' }, title),
    element('p', { className: 'muted', dir: 'auto' }, help),
    ...details,
    ...(user ? [element('input', { className: 'spoken', value: user, autocomplete: 'username', tabIndex: -1, readOnly: true, 'aria-hidden': 'true' })] : []),
    ...inputs.map((input, index) => element('label', {}, fields[index].label, input)),
    problem,
    element('footer', {}, send ? cancel : '', answer),
  );
  form.onsubmit = async (event) => {
    event.preventDefault();
    answer.disabled = true;
    cancel.textContent = busyCancel;
    problem.textContent = '';
    try {
      await send?.(...inputs.map((input) => input.value));
      if (form.isConnected) dialog.close(); // else the dialog may hold another question by now
    } catch (error) {
      problem.textContent = reason(error);
      problem.scrollIntoView({ block: 'nearest' }); // it may be behind the buttons
    } finally {
      answer.disabled = false;
      cancel.textContent = say('cancel');
    }
  };
  // The focus skips these texts, which say what the answer will cause.
  const texts = [...form.querySelectorAll(':scope > :is(p, ul):not(.error)')];
  dialog.setAttribute('aria-describedby', texts.map((text, index) => (text.id ||= `question-text-${index}`)).join(' '));
  dialog.replaceChildren(form);
  dialog.onclose = () => dialog.open || dialog.replaceChildren(); // passwords don't stay in the page
  dialog.showModal();
  (form.querySelector('input[required]') ?? inputs[0] ?? (focusesCancel ? cancel : answer)).focus();
}
