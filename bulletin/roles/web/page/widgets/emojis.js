// Has somebody choose an emoji, beside the button that asks for it.

import { element } from '../basics/dom.js';
import { say } from '../basics/sentences.js';
import { EMOJI } from './emoji.js';
import { reason } from './question.js';

export const COMMON = ['👍', '❤️', '😂', '🎉', '😮', '😢', '🙏', '✅'];

/** Without U+FE0F, a sign such as the heart is drawn as a black glyph. */
export const inColor = (emoji) => emoji.replace(/^\P{Emoji_Presentation}$/u, '$&\ufe0f');

/** send(emoji) may be refused: then the dialog says so, and stays. */
export function chooseEmoji(button, send) {
  const problem = element('p', { className: 'error', role: 'alert' });
  const other = element('input', { autocomplete: 'off', placeholder: say('otherEmoji'), 'aria-label': say('otherEmoji') });
  const choose = async (emoji) => {
    problem.textContent = '';
    try {
      await send(emoji);
      dialog.close();
    } catch (error) {
      problem.textContent = error.code === 'campo_invalido' ? say('noEmoji') : reason(error);
    }
  };
  const form = element('form', {}, other);
  form.onsubmit = (event) => {
    event.preventDefault();
    const typed = other.value.trim();
    if (typed) choose(EMOJI.get(typed.replace(/^:|:$/g, '')) ?? typed);
  };
  const common = COMMON.map((emoji) => element('button', { type: 'button', className: 'plain', onclick: () => choose(emoji) }, emoji));
  const dialog = element('dialog', { className: 'emojis', 'aria-label': say('react') }, element('div', {}, ...common), form, problem);
  dialog.onclick = ({ target }) => target === dialog && dialog.close();
  dialog.onclose = () => dialog.remove();
  const { top, bottom, right } = button.getBoundingClientRect();
  document.body.append(dialog);
  dialog.showModal();
  const above = top - dialog.offsetHeight - 4;
  const most = innerHeight - dialog.offsetHeight - 8;
  dialog.style.top = `${Math.max(8, Math.min(above > 0 ? above : bottom + 4, most))}px`;
  dialog.style.left = `${Math.max(8, right - dialog.offsetWidth)}px`;
}
