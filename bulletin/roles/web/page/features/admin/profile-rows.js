// @ts-check
// The row of the board's settings that switches profiles, and the row that removes a person's details.

import { write } from '../../api/ask.js';
import { element } from '../../basics/dom.js';
import { sentenceTable } from '../../basics/sentence-table.js';
import { lastDay, localTime, say as sayOfField } from '../../model/names/profile-texts.js';
import { hasProfiles } from '../../model/names/profiles.js';
import { findPeople } from '../../state/people-requests.js';
import { actionRow } from '../../widgets/action-row.js';
import { question } from '../../widgets/question.js';

/** @typedef {import('./dialog.js').AdminDialog} Admin */

const say = sentenceTable({
  profiles: 'Profiles',
  isOn: 'People can show a photo, a line about themselves, their local time and their absences.',
  isOff: 'People show only their names. Any profiles that they wrote earlier are hidden.',
  switchOn: 'Switch on',
  switchOff: 'Switch off',
  profile: 'Profile',
  photo: 'Photo',
  removeHelp: 'You can remove details, but only this person can write them.',
  remove: 'Remove details',
  removeQuestion: 'Which details do you want to remove?',
  removed: 'The details were removed.',
});

/** @param {Admin} admin */
export function profilesRow(admin) {
  const { board } = admin.account;
  let isOn = false;
  const { row, update } = actionRow('profiles', say('profiles'), () =>
    admin.attempt(() => admin.set('perfis', isOn ? 'desligados' : 'ligados')));
  row.querySelector('h4').ariaLevel = 3; // directly below the dialog's title
  return {
    row,
    /** @param {AccountSettings} settings */
    show(settings) {
      isOn = hasProfiles(board, settings);
      update({
        label: say(isOn ? 'switchOff' : 'switchOn'),
        explanation: say(isOn ? 'isOn' : 'isOff'),
        hidden: !board.supports('set_profile') || settings.politica !== 'convite',
      });
    },
  };
}

/**
 * Returns the name and the text of each field that has a value.
 * @param {Partial<Replies.Profile>} profile
 */
function detailsOf({ about, time_zone: zone, away_until: end, away_note: note, photo }) {
  return /** @type {const} */ ([
    ['photo', photo],
    ['about', about],
    ['time_zone', zone && (localTime(zone) || zone)],
    ['away_until', end && sayOfField('until', { day: lastDay(end) })],
    ['away_note', note],
  ]).filter(([, text]) => text);
}

/**
 * It shows the details even of somebody whom the administrator has blocked.
 * @param {Admin} admin
 * @param {string} name
 */
export function detailsRow(admin, name) {
  const { user, account: { board } } = admin;
  /** @type {ReturnType<typeof detailsOf>} */
  let details = [];
  let hasRemoved = false;
  const ask = () => {
    const boxes = details.map(([value]) => element('input', { type: 'checkbox', value }));
    const ticks = details.map(([field, text], index) => element('label', { className: 'tick' }, boxes[index],
      field === 'photo' ? element('span', {}, say('photo'))
        : element('span', {}, `${sayOfField(field)}: `, element('bdi', {}, `${text}`))));
    question({
      title: say('removeQuestion'), details: [element('div', { id: 'profile-fields' }, ...ticks)],
      button: say('remove'), isDestructive: true, focusesCancel: true,
      async send() {
        const remove = boxes.filter((box) => box.checked).map((box) => box.value);
        if (!remove.length) return;
        await write('set_profile', { user, which: name, remove });
        hasRemoved = true;
        await load();
      },
    });
  };
  const { row, button, update } = actionRow('remove-details', say('profile'), () => details.length && ask());
  const show = () => {
    const explanation = say(hasRemoved ? 'removed' : 'removeHelp');
    update({ label: say('remove'), explanation, hidden: !details.length && !hasRemoved });
    button.ariaDisabled = String(!details.length); // Unlike `disabled`, this keeps the focus.
  };
  const load = async () => {
    details = detailsOf((hasProfiles(board) && (await findPeople(board, { names: [name] })).people[0]) || {});
    show();
  };
  show();
  return { row, load };
}
