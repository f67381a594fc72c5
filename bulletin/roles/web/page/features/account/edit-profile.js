// @ts-check
// The dialogs that change a display name, a profile and an absence.

import { Refused, write } from '../../api/ask.js';
import { element } from '../../basics/dom.js';
import { AWAY_DAYS_MAX } from '../../basics/limits.js';
import { deviceZone } from '../../basics/locale.js';
import { sentenceTable } from '../../basics/sentence-table.js';
import { toField } from '../../model/local-time.js';
import { displayName } from '../../model/names/directory.js';
import { lastDate } from '../../model/names/profile-texts.js';
import { hasProfiles, isAway, shownProfile } from '../../model/names/profiles.js';
import { findPeople, ignoreFailure } from '../../state/people-requests.js';
import { question, reason } from '../../widgets/question.js';
import { anyZoneField } from '../../widgets/time-zones.js';
import { photoField } from './photo-field.js';
import { say as sayOfAccount } from './sentences.js';

/** @typedef {import('../../state/store.js').Store} Store */

const say = sentenceTable({
  nameHelp: 'Everybody sees this name, also on your earlier posts. You still log in as {user}.',
  profileHelp: 'Members see your profile, and so do guests who see your name. You still log in as {user}.',
  displayName: 'Display name',
  nameTaken: 'This name looks too much like somebody else’s. Choose another one.',
  about: 'About you',
  aboutHint: 'Such as your job and team',
  showTime: 'Show my local time',
  awayHelp: 'Others see that you are away, and your notifications pause. Both end after your last day.',
  lastDay: 'Last day away',
  note: 'of an absence|Note (optional)',
  noteHint: 'Such as whom to ask instead',
  back: 'I’m back',
});

/** @param {string} typed */
const tidy = (typed) => typed.trim().replace(/\s+/g, ' ').normalize();

/** @type {(label: string, value?: string, placeholder?: string) => [HTMLElement, HTMLInputElement]} */
function textField(label, value = '', placeholder = '') {
  const input = element('input', { value, placeholder, dir: 'auto', autocomplete: 'off' });
  return [element('label', {}, label, input), input];
}

/**
 * Saves a display name. An empty one removes it, so that the user name is shown again.
 * @param {string} user Who makes the request.
 * @param {string} whose Whose display name it is. Only an administrator may change somebody else's.
 * @param {string} typed
 */
async function saveDisplayName(user, whose, typed) {
  const name = tidy(typed);
  const value = name && name !== whose ? name : null;
  try {
    await write('set', { user, setting: 'apelido', ...(whose !== user && { which: whose }), value });
  } catch (error) {
    const isTaken = error instanceof Refused && error.code === 'nome_em_uso';
    throw isTaken ? new Refused({ description: say('nameTaken') }) : error;
  }
}

/** @type {(user: string, whose: string, help: string, changed: () => unknown) => void} */
export function askForDisplayName(user, whose, help, changed) {
  const field = { label: say('displayName'), value: displayName(whose), placeholder: whose };
  question({
    title: sayOfAccount('changeName'), help, button: sayOfAccount('save'),
    fields: [{ ...field, required: false, autocomplete: 'off' }],
    async send(/** @type {string} */ typed) {
      await saveDisplayName(user, whose, typed);
      changed();
    },
  });
}

/**
 * Sends only what differs from `before`, so that a muted user can still remove something.
 * @param {Store} board
 * @param {Partial<Profile>} before
 * @param {Partial<Profile>} after An empty value removes its field.
 */
async function saveProfile(board, before, after) {
  const { user } = board;
  const changes = Object.entries(after).filter(([field, value]) => value !== (Reflect.get(before, field) ?? ''));
  if (!changes.length) return;
  const written = Object.fromEntries(changes.filter(([, value]) => value));
  await write('set_profile', { user, ...written, remove: changes.flatMap(([field, value]) => (value ? [] : field)) });
  await findPeople(board, { names: [user] }).catch(ignoreFailure); // The feed brings the change too, but later.
}

/**
 * @param {string} stored The profile's time zone, or ''. It stays selected even on a device in another zone.
 */
function localTimeFields(stored) {
  const { chosen, node: label } = anyZoneField(stored || deviceZone());
  label.hidden = !stored;
  const box = element('input', { type: 'checkbox', id: 'show-local-time', checked: Boolean(stored) });
  box.onchange = () => (label.hidden = !box.checked);
  return {
    fields: [element('label', { className: 'tick' }, box, element('span', {}, say('showTime'))), label],
    value: () => (box.checked ? chosen() : ''),
  };
}

/**
 * On a board without profiles, this asks only for the display name.
 * @param {Store} board
 * @param {() => unknown} refresh Reloads the display names.
 */
export function editProfile(board, refresh) {
  const { user } = board;
  if (!hasProfiles(board)) return askForDisplayName(user, user, say('nameHelp', { user }), refresh);
  const before = shownProfile(user);
  const [nameLabel, name] = textField(say('displayName'), displayName(user), user);
  const [aboutLabel, about] = textField(say('about'), before.about, say('aboutHint'));
  const zone = localTimeFields(before.time_zone ?? '');
  const photo = photoField(user, before.photo ?? '');
  let savedName = name.value;
  question({
    title: sayOfAccount('editProfile'), help: say('profileHelp', { user }), button: sayOfAccount('save'),
    details: [element('div', { id: 'profile-fields' }, photo.field, nameLabel, aboutLabel, ...zone.fields)],
    async send() {
      // The name goes first, so that nothing of the profile is shown to others while the dialog reports a refusal.
      const typedName = name.value;
      if (typedName !== savedName) {
        await saveDisplayName(user, user, typedName);
        savedName = typedName;
        refresh();
      }
      await saveProfile(board, before, { about: tidy(about.value), time_zone: zone.value(), photo: await photo.value() });
    },
  });
  name.focus();
}

/**
 * Returns the date that is this many days from today, as the value of a date field.
 * @param {number} days
 */
const dayFromToday = (days) => toField(new Date(new Date().setDate(new Date().getDate() + days))).slice(0, 10);

/**
 * Returns the midnight at which a day ends, in seconds since the epoch.
 * @param {string} day A date field's value.
 */
const endOf = (day) => Number(new Date(`${day}T24:00`)) / 1000;

/** @param {Store} board */
export function editAbsence(board) {
  const before = isAway(board.user) ? shownProfile(board.user) : {};
  const oldDay = before.away_until ? lastDate(before.away_until) || dayFromToday(0) : '';
  // `max` stays two days below the board's limit, because the absence lasts until the end of its last day,
  // and daylight saving time may add an hour.
  const day = element('input', {
    type: 'date', id: 'last-day', required: true, value: oldDay,
    min: dayFromToday(0), max: dayFromToday(AWAY_DAYS_MAX - 2),
  });
  const [noteLabel, note] = textField(say('note'), before.away_note, say('noteHint'));
  const problem = element('p', { className: 'error', role: 'alert' });
  const comeBack = () => saveProfile(board, before, { away_until: 0 })
    .then(() => back.closest('dialog')?.close(), (error) => (problem.textContent = reason(error)));
  const back = element('button', { type: 'button', id: 'come-back', onclick: comeBack }, say('back'));
  question({
    title: sayOfAccount(oldDay ? 'changeAbsence' : 'setAway'), help: say('awayHelp'), button: sayOfAccount('save'),
    details: [element('div', { id: 'profile-fields' },
      ...(oldDay ? [back, problem] : []), element('label', {}, say('lastDay'), day), noteLabel)],
    send: () => saveProfile(board, before,
      { ...(day.value !== oldDay && { away_until: endOf(day.value) }), away_note: tidy(note.value) }),
  });
}
