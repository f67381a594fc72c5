// @ts-check
// The star in a conversation's header, and the user's starred conversations.

import { write } from '../../api/ask.js';
import { find, icon, patch } from '../../basics/dom.js';
import { collator } from '../../basics/locale.js';
import { reason } from '../../widgets/question.js';
import { toast } from '../../widgets/toast.js';
import { say } from './sentences.js';

/** @typedef {import('../../state/store.js').Store} Store */

const STAR = 'm10 2.8 2.2 4.6 5 .7-3.6 3.5.9 5-4.5-2.4-4.5 2.4.9-5L2.8 8.1l5-.7z';

/** @type {(name: string) => 'canal_favorito' | 'conversa_favorita'} */
const settingFor = (name) => (name[0] === '#' ? 'canal_favorito' : 'conversa_favorita');

/**
 * Returns the starred channels, and then the starred people. One that is archived or out of reach is left out.
 * @param {Store} board
 */
export function starredNames(board) {
  /** @type {(mark: string) => string[]} */
  const sorted = (mark) => Object.keys(board.settings[settingFor(mark)] ?? {}).map((name) => mark + name)
    .sort((a, b) => collator.compare(board.shown(a), board.shown(b)));
  return [
    ...sorted('#').filter((name) => board.channels.has(name.slice(1)) && !board.isArchived(name)),
    ...sorted('@').filter((name) => board.mayExist(name) && !board.isWithBlocked(name)),
  ];
}

/**
 * Returns a function that updates the star for the open conversation.
 * @param {Store} board
 */
export function offerStar(board) {
  const button = /** @type {HTMLElement} */ (find('star'));
  patch(button, { title: say('star'), 'aria-label': say('star') });
  button.append(icon(STAR));
  patch(find('starred-title'), { textContent: say('starred') });
  return (name = '') => {
    const setting = settingFor(name);
    const which = name.slice(1);
    const isStarred = Object.hasOwn(board.settings[setting] ?? {}, which);
    const isOffered = which && board.ready && !board.isArchived(name);
    patch(button, { hidden: !isOffered || board.isErased(name), 'aria-pressed': isStarred });
    button.onclick = () => write('set', { user: board.user, setting, which, value: isStarred ? null : true })
      .catch((error) => toast(say('starFailed', { reason: reason(error) })));
  };
}
