// @ts-check
// The user's own name and avatar, and the dialog that changes a display name.

import { Refused, write } from '../../api/ask.js';
import { element } from '../../basics/dom.js';
import { displayName, onNamesChanged } from '../../model/names/directory.js';
import { addToMenu } from '../../widgets/menu.js';
import { paintAvatar } from '../../widgets/people/avatar.js';
import { question } from '../../widgets/question.js';
import { say } from './sentences.js';

/**
 * Asks for a new display name. An empty one restores the user name.
 * @param {string} user Who makes the request.
 * @param {string} whose The same user, or anybody if that is an administrator.
 * @param {string} help
 * @param {() => unknown} changed
 */
export function askForDisplayName(user, whose, help, changed) {
  /** @type {any} question.js is untyped, and its default makes tsc expect an empty list. */
  const fields = [{ label: say('displayName'), value: displayName(whose), placeholder: whose, required: false, autocomplete: 'off' }];
  /** @param {string} typed */
  const send = async (typed) => {
    const name = typed.trim().replace(/\s+/g, ' ').normalize();
    try {
      await write('set', { user, setting: 'apelido', ...(whose !== user && { which: whose }), value: name && name !== whose ? name : null });
    } catch (error) {
      throw error instanceof Refused && error.code === 'nome_em_uso' ? new Refused({ description: say('nameTaken') }) : error;
    }
    changed();
  };
  question({ title: say('changeName'), help, fields, button: say('save'), send });
}

/**
 * Shows the user in the sidebar's footer, and adds the menu entry.
 * @param {string} user
 * @param {() => unknown} refresh Reloads the display names.
 */
export function startProfile(user, refresh) {
  const [face, name] = /** @type {NodeListOf<HTMLElement>} */ (document.querySelectorAll('#me .face, #me bdi'));
  const show = () => {
    paintAvatar(face, user);
    name.textContent = displayName(user);
  };
  show();
  onNamesChanged(show);
  const onclick = () => askForDisplayName(user, user, say('changeNameHelp', { user }), refresh);
  addToMenu('profile', element('button', { type: 'button', id: 'display-name', onclick }, say('changeName')));
}
