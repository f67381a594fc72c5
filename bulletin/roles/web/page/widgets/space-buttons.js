// @ts-check
// The buttons that lead to the dialogs of spaces. Several features show them.

import { element, find } from '../basics/dom.js';
import { hasClasses, spaceSentenceTable } from '../model/names/teachers.js';

export const say = spaceSentenceTable({
  space: 'Space', newSpace: 'New space', spaceInstead: 'For a class or a team, create a space',
  about: 'Members and settings of {name}', moveIn: 'Move into a space', moveOut: 'Move out of the space',
}, {
  space: 'Class', newSpace: 'New class', spaceInstead: 'Create a class instead',
  moveIn: 'Move into a class', moveOut: 'Move out of the class',
}, { spaceInstead: 'For a project, create a space' });

/**
 * @typedef {import('../state/store.js').Store} Store
 *
 * @typedef {object} Dialogs
 * @property {(space: string) => Promise<unknown>} open
 * @property {() => Promise<unknown>} askToCreate
 * @property {(space: string, users: string[]) => Promise<void>} askToRemove
 * @property {(channel: string) => Promise<unknown>} askToMove
 */

/** @type {Dialogs} */
let dialogs;

export const connectSpaceDialogs = (/** @type {Dialogs} */ connected) => (dialogs = connected);

export const openSpace = (/** @type {string} */ space) => dialogs.open(space);

/** @type {(space: string, ...users: string[]) => Promise<void>} */
export const removeFromSpace = (space, ...users) => dialogs.askToRemove(space, users);

/**
 * Returns the warning, if any, before somebody leaves a channel's staff.
 * @type {(board: Store, settings: ChannelSettings, user: string) => Promise<HTMLElement[]>}
 */
export const staffWarning = async (board, { espaco: space, papel: roles = {} }, user) => {
  if (!space || !hasClasses() || !['dono', 'moderador'].includes(roles[user])) return [];
  const module = await import('./last-teacher.js').catch(console.warn);
  return module ? module.lastTeacherWarning(board.user, [user], space) : [];
};

/** @type {(board: Store, channel: string) => string} Names what a role or a mute in a channel applies to. */
export const rosterTitle = (board, channel) =>
  board.spaceTitle(board.spaceOf(`#${channel}`)) || board.shown(`#${channel}`);

/** @type {(id: string, label: 'newSpace' | 'spaceInstead') => HTMLElement} */
export const newSpaceButton = (id, label) => element('button', {
  type: 'button', id, className: 'plain', onclick: () => dialogs.askToCreate(),
}, say(label));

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
  const heading = element('h3');
  const section = element('section', {}, heading, about, move);
  /** @param {{channel: string, owns: boolean, settings: {espaco?: string, privado?: boolean}}} open */
  const show = ({ channel, owns, settings: { espaco: space = '', privado: isPrivate } }) => {
    heading.textContent = say('space');
    about.hidden = !space;
    about.textContent = say('about', { name: board.spaceTitle(space) });
    about.onclick = () => openSpace(space);
    move.hidden = !owns || board.isRestricted || board.settings.visitante || !isPrivate || !board.spaces.size ||
      space === channel;
    move.textContent = say(space ? 'moveOut' : 'moveIn');
    move.onclick = () => dialogs.askToMove(channel);
    section.hidden = about.hidden && move.hidden;
  };
  return { element: section, show };
}
