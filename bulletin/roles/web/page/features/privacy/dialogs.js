// @ts-check
// The dialogs that mute or block a person, list the blocked people, and set quiet hours.

import { read, write } from '../../api/ask.js';
import { element, row } from '../../basics/dom.js';
import { deviceZone, wanted } from '../../basics/locale.js';
import { displayName, loadNames } from '../../model/names/directory.js';
import { panel, showOnce } from '../../widgets/panel.js';
import { reason } from '../../widgets/question.js';
import { say } from './sentences.js';

/** @typedef {import('../../state/store.js').Store} Store */
/** @typedef {(setting: SettingName, value: unknown, which?: string) => Promise<void>} Save */

const PAUSE_SECONDS = 3600;

const help = (/** @type {string} */ text) => element('p', { className: 'muted' }, text);

/** @type {(id: string, text: string, onclick: () => unknown) => HTMLElement} */
const button = (id, text, onclick) => element('button', { type: 'button', id, onclick }, text);

/**
 * Opens a dialog of the user's settings, which is drawn again after each change.
 * @param {Store} board
 * @param {string} title
 * @param {(settings: AccountSettings, save: Save) => Node[]} draw
 */
function openSettings(board, title, draw) {
  const { user } = board;
  const content = element('div');
  const problem = element('p', { className: 'error', role: 'alert' });
  const dialog = panel('privacy-settings', title, content, problem);
  /** @type {Save} */
  const save = async (setting, value, which) => {
    problem.textContent = '';
    try {
      await write('set', { user, setting, which, value });
      const { settings } = await read('settings', { user, mine: true });
      const focused = document.activeElement?.id ?? '';
      content.replaceChildren(...draw(settings, save));
      if (dialog.open) (document.getElementById(focused) ?? dialog.querySelector('button'))?.focus();
    } catch (error) {
      problem.textContent = reason(error);
    }
  };
  content.append(...draw(board.settings, save));
  showOnce(dialog);
}

/**
 * @param {Store} board
 * @param {string} user
 */
export function openPersonOptions(board, user) {
  openSettings(board, displayName(user), ({ conversa_silenciada: muted = {}, bloqueado = {} }, save) => {
    const [isMuted, isBlocked] = [muted, bloqueado].map((users) => Object.keys(users).includes(user));
    const toggleMute = () => save('conversa_silenciada', !isMuted, user);
    const toggleBlock = () => save('bloqueado', !isBlocked, user);
    return [
      element('h3', {}, say(isMuted ? 'isMuted' : 'muteTitle')),
      help(say('muteHelp')),
      button('toggle-mute', say(isMuted ? 'unmute' : 'mute'), toggleMute),
      element('h3', {}, say(isBlocked ? 'isBlocked' : 'blockTitle')),
      help(say('blockHelp')),
      board.proven
        ? button('toggle-block', say(isBlocked ? 'unblock' : 'block'), toggleBlock)
        : element('p', {}, say('needsPassword')),
    ];
  });
}

/** @param {Store} board */
export async function openBlockList(board) {
  await loadNames(Object.keys(board.settings.bloqueado ?? {}));
  openSettings(board, say('blockList'), ({ bloqueado = {} }, save) => {
    const rows = Object.keys(bloqueado).sort().map((user, index) =>
      row(displayName(user), displayName(user) === user ? '' : user,
        button(`unblock-${index}`, say('unblock'), () => save('bloqueado', null, user))));
    return [help(say(rows.length ? 'onlyYou' : 'nobody')), element('ul', { className: 'rows' }, ...rows)];
  });
}

/** @type {(hours: string | undefined, save: Save) => HTMLElement} */
function scheduleForm(hours, save) {
  const ownZone = deviceZone();
  const [interval, zone] = (hours || `22:00-07:00 ${ownZone}`).split(' ');
  const times = interval.split('-');
  const [start, end] = times.map((value, index) =>
    element('input', { type: 'time', id: `quiet-${index}`, required: true, value }));
  const zones = element('select', {},
    ...[...new Set([zone, ownZone, ...Intl.supportedValuesOf('timeZone')])]
      .map((value) => element('option', { value }, value.replaceAll('_', ' '))));
  const onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    save('sossego', `${start.value}-${end.value} ${zones.value}`);
  };
  const oninput = () => end.setCustomValidity(start.value === end.value ? say('sameTimes') : '');
  return element('form', { onsubmit, oninput },
    element('h3', {}, hours ? say('dailyOn', { start: times[0], end: times[1] }) : say('dailyOff')),
    element('div', {}, element('label', {}, say('from'), start), element('label', {}, say('until'), end)),
    element('label', {}, say('zone'), zones),
    element('div', {},
      element('button', { id: 'quiet-save' }, say(hours ? 'save' : 'turnOn')),
      hours ? button('quiet-off', say('turnOff'), () => save('sossego', null)) : ''));
}

/** @param {Store} board */
export function openQuietHours(board) {
  openSettings(board, say('quietHours'), ({ sossego, pausa }, save) => {
    const until = new Date((pausa ?? 0) * 1000);
    const isPaused = until > new Date();
    const time = until.toLocaleString(wanted, { weekday: 'short', hour: 'numeric', minute: '2-digit' });
    const togglePause = () => save('pausa', isPaused ? null : PAUSE_SECONDS);
    return [
      help(say('quietHelp')),
      element('h3', {}, isPaused ? say('pausedUntil', { time }) : say('now')),
      button('toggle-pause', say(isPaused ? 'resume' : 'pause'), togglePause),
      scheduleForm(sossego, save),
    ];
  });
}
