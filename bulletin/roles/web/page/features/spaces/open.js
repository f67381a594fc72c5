// @ts-check
// The buttons that lead to the dialogs of spaces. Those are loaded on demand.

import { element, find, icon } from '../../basics/dom.js';
import { sentenceTable } from '../../basics/sentence-table.js';
import { orOfferReload } from '../../widgets/lazy.js';

export const say = sentenceTable({
  space: 'Space', newSpace: 'New space', spaceInstead: 'For a class or a team, create a space',
  about: 'Members and settings of {name}', moveIn: 'Move into a space', moveOut: 'Move out of the space',
}, {
  space: 'Espaço', newSpace: 'Novo espaço', spaceInstead: 'Para uma turma ou equipe, crie um espaço',
  about: 'Membros e ajustes de {name}', moveIn: 'Mover para um espaço', moveOut: 'Tirar do espaço',
});

/**
 * @typedef {import('../../state/store.js').Store} Store
 *
 * @typedef {object} Host
 * @property {Store} board
 * @property {() => Promise<unknown>} refresh Reloads the account and the channels.
 * @property {(name: string) => void} go Opens a conversation.
 */

/** @type {Host} */
let host;
/** @type {import('./dialog.js').SpaceDialog | undefined} */
let dialog;

async function loadDialog() {
  const module = await orOfferReload(import('./dialog.js'));
  return module && (dialog ??= new module.SpaceDialog(host));
}

export const openSpace = async (/** @type {string} */ space) => (await loadDialog())?.open(space);

/** @type {(space: string, user: string) => Promise<void>} */
export const removeFromSpace = async (space, user) => (await loadDialog())?.askToRemove(space, user);

/** @type {(board: Store, channel: string) => string} Names what a role or a mute in a channel applies to. */
export const rosterTitle = (board, channel) =>
  board.spaceTitle(board.spaceOf(`#${channel}`)) || board.shown(`#${channel}`);

/** @type {(id: string, label: 'newSpace' | 'spaceInstead') => HTMLElement} */
export const newSpaceButton = (id, label) => element('button', {
  type: 'button', id, className: 'plain', onclick: async () => (await loadDialog())?.askToCreate(),
}, say(label));

/** @type {(board: Store, refresh: Host['refresh'], go: Host['go']) => void} */
export const offerSpaces = (board, refresh, go) => {
  host = { board, refresh, go };
  const shortcut = Object.assign(newSpaceButton('new-space', 'newSpace'), { hidden: true });
  shortcut.prepend(icon('M10 4v12M4 10h12'));
  find('muted-channels')?.after(shortcut);
  // Everybody else finds it under "New channel".
  board.onChange(() => (shortcut.hidden = !board.settings.administrador && !board.settings.convida));
};

/** @type {(board: Store, channel: string) => void} Names the open channel's space below its title. */
export const showSpaceButton = (board, channel) => {
  const space = board.spaceOf(`#${channel}`);
  const [button, title] = [/** @type {HTMLElement} */ (find('space-open')), board.spaceTitle(space)];
  Object.assign(button, { hidden: !space, onclick: () => openSpace(space) });
  if (button.textContent !== title) button.textContent = title;
};

/** @param {Store} board Returns the section of a channel's dialog that is about its space. */
export function spaceSection(board) {
  const [about, move] = ['settings-space', 'settings-move'].map((id) =>
    element('button', { type: 'button', id, className: 'plain older' }));
  const section = element('section', {}, element('h3', {}, say('space')), about, move);
  /** @param {import('../conversation/moderation.js').Channel} open */
  const show = ({ channel, owns, settings: { espaco: space = '', privado: isPrivate } }) => {
    about.hidden = !space;
    about.textContent = say('about', { name: board.spaceTitle(space) });
    about.onclick = () => openSpace(space);
    move.hidden = !owns || !isPrivate || !board.spaces.size || space === channel;
    move.textContent = say(space ? 'moveOut' : 'moveIn');
    move.onclick = async () => (await orOfferReload(import('./move.js')))?.askToMove(board, channel);
    section.hidden = about.hidden && move.hidden;
  };
  return { element: section, show };
}
