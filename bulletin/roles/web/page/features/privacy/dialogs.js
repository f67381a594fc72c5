// @ts-check
// The dialogs that mute or block a person, list the blocked people, and set quiet hours and days.

import { read, write } from '../../api/ask.js';
import { element, row } from '../../basics/dom.js';
import { deviceZone, wanted } from '../../basics/locale.js';
import { displayName, loadNames } from '../../model/names/directory.js';
import { panel, showOnce } from '../../widgets/panel.js';
import { reason } from '../../widgets/question.js';
import { anyZoneField, otherZoneField } from '../../widgets/time-zones.js';
import { WeekdayToggles, nameDays } from '../../widgets/weekdays.js';
import { say } from './sentences.js';

/** @typedef {import('../../state/store.js').Store} Store */
/** @typedef {(setting: SettingName, value: unknown, which?: string) => Promise<void>} Save */

const MORNING_HOUR = 9;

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
  const [interval, zone] = (hours || `22:00-07:00 ${deviceZone()}`).split(' ');
  const times = interval.split('-');
  const [start, end] = times.map((value, index) =>
    element('input', { type: 'time', id: `quiet-${index}`, required: true, value }));
  const { chosen, node: zoneField } = anyZoneField(zone);
  const onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    save('sossego', `${start.value}-${end.value} ${chosen()}`);
  };
  const oninput = () => end.setCustomValidity(start.value === end.value ? say('sameTimes') : '');
  return element('form', { onsubmit, oninput },
    element('h3', {}, hours ? say('dailyOn', { start: times[0], end: times[1] }) : say('dailyOff')),
    element('div', {}, element('label', {}, say('from'), start), element('label', {}, say('until'), end)),
    zoneField,
    element('div', {},
      element('button', { id: 'quiet-save' }, say(hours ? 'save' : 'turnOn')),
      hours ? button('quiet-off', say('turnOff'), () => save('sossego', null)) : ''));
}

/** @type {(stored: string | undefined, usualZone: string, save: Save) => HTMLElement} */
function daysForm(stored, usualZone, save) {
  const [digits, zone] = stored ? stored.split(' ') : ['', usualZone];
  const toggles = new WeekdayToggles(say('quietDays'), [...digits].map(Number));
  const { chosen, node: zoneField } = otherZoneField(zone);
  const onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    save('dias_de_sossego', toggles.days.length ? `${toggles.days.join('')} ${chosen()}` : null);
  };
  return element('form', { onsubmit },
    element('h3', {}, stored ? say('daysOn', { days: nameDays(toggles.days) }) : say('daysOff')),
    toggles.node,
    zoneField,
    element('div', {}, element('button', { id: 'quiet-days-save' }, say('saveDays'))));
}

const tomorrowMorning = (now = new Date()) =>
  new Date(now.getFullYear(), now.getMonth(), now.getDate() + 1, MORNING_HOUR);

/** @type {(end: number | null | undefined, save: Save) => HTMLElement[]} */
function pauseSection(end, save) {
  const secondsLeft = (end ?? 0) - Date.now() / 1000;
  const clock = /** @type {const} */ ({ hour: 'numeric', minute: '2-digit' });
  const date = secondsLeft > 6 * 86_400 ? /** @type {const} */ ({ day: 'numeric', month: 'short' }) : {};
  // The board's clock differs a little from the device's, and 9:00 must not become 8:59.
  const time = new Date(Math.round((end ?? 0) / 60) * 60_000)
    .toLocaleString(wanted, { weekday: 'short', ...date, ...clock });
  /** @type {(id: string, text: string, seconds: () => number) => HTMLElement} */
  const choice = (id, text, seconds) => element('button',
    { type: 'button', id: `pause-${id}`, className: 'plain', onclick: () => save('pausa', seconds()) }, text);
  const title = secondsLeft > 0 ? say('pausedUntil', { time }) : say('pause');
  return [
    element('h3', {}, title),
    // After a choice the focus enters a new group, whose name tells a screen reader the result.
    element('div', { className: 'later-links', role: 'group', 'aria-label': title },
      choice('half-hour', say('halfHour'), () => 1800),
      choice('hour', say('hour'), () => 3600),
      choice('two-hours', say('twoHours'), () => 7200),
      choice('tomorrow', say('untilTomorrow', { time: tomorrowMorning().toLocaleTimeString(wanted, clock) }),
        () => Math.ceil((Number(tomorrowMorning()) - Date.now()) / 1000)),
      secondsLeft > 0 ? button('end-pause', say('resume'), () => save('pausa', null)) : ''),
  ];
}

/** @param {Store} board */
export function openQuietHours(board) {
  /** @type {Record<string, {stored?: string, form: HTMLElement}>} */
  const drawn = {};
  /**
   * Draws a form again only if its setting has changed, so that saving one keeps what was entered in the other.
   * @type {(name: string, stored: string | undefined, draw: () => HTMLElement) => HTMLElement}
   */
  const kept = (name, stored, draw) => {
    if (!drawn[name] || drawn[name].stored !== stored) drawn[name] = { stored, form: draw() };
    return drawn[name].form;
  };
  openSettings(board, say('quietHours'), ({ sossego: hours, dias_de_sossego: days, pausa }, save) => [
    help(say('quietHelp')),
    ...pauseSection(pausa, save),
    kept('hours', hours, () => scheduleForm(hours, save)),
    ...(board.supports('QUIET_DAYS')
      ? [kept('days', days, () => daysForm(days, hours?.split(' ')[1] ?? deviceZone(), save))] : []),
  ]);
}
