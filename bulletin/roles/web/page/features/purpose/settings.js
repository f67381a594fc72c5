// @ts-check
// The rows of the board's settings for its purpose and its teachers, and the forms that they open.

import { read } from '../../api/ask.js';
import { element } from '../../basics/dom.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { admitsGuests } from '../../model/names/guests.js';
import { hasTeachers } from '../../model/names/teachers.js';
import { actionRow } from '../../widgets/action-row.js';
import { changeContact } from '../admin/contact-section.js';
import { say as sayOfGuests } from '../../widgets/guests/sentences.js';
import { purposeChoice } from './choice.js';
import { say } from './sentences.js';
import { teacherList } from './teacher-list.js';

/** @typedef {import('../admin/dialog.js').AdminDialog} Admin */

/**
 * Shows a form in place of the board's settings, and returns to them afterwards.
 * @param {Admin} admin
 * @param {HTMLElement[]} fields
 * @param {() => Promise<void>} save
 */
function showForm(admin, fields, save) {
  const back = () => admin.dialog.open && admin.open('board');
  const onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    admin.attempt(() => save().then(back));
  };
  const cancel =
    element('button', { type: 'button', className: 'plain', onclick: back }, sayCommon('cancel'));
  const content = element('form', { id: 'purpose-form', onsubmit }, ...fields,
    element('div', { className: 'controls' }, element('button', {}, sayCommon('save')), cancel));
  admin.show({ content, load: async () => {} });
  content.querySelector('input, button').focus();
}

/** @param {Admin} admin */
async function askForPurpose(admin) {
  const [{ settings }, teachers] =
    await Promise.all([read('settings', { mine: true }), teacherList(admin.user)]);
  teachers.field.hidden = true;
  const linksCreateGuests = settings.finalidade === 'equipe' && admitsGuests(admin.account.board);
  const opens = element('p', { className: 'caution', role: 'status', hidden: true }, sayOfGuests('purposeOpens'));
  const choice = purposeChoice(settings, (purpose) => {
    teachers.field.hidden = !hasTeachers(purpose);
    opens.hidden = !linksCreateGuests || purpose === 'equipe';
  }, () => admitsGuests(admin.account.board));
  showForm(admin, [element('p', {}, say('purposeHelp')), ...choice.fields, opens, teachers.field], async () => {
    const [purpose, accepted] = [choice.purpose(), choice.accepted()];
    if (hasTeachers(purpose)) await teachers.save(); // first, so that an unticked person never has the badge
    if (purpose !== settings.finalidade) await admin.set('finalidade', purpose);
    const restricts = accepted.delete('contato');
    for (const [setting, value] of accepted) await admin.set(setting, value);
    if (restricts) await changeContact(admin, 'professores');
  });
}

/** @param {Admin} admin */
export function purposeRows(admin) {
  const purpose =
    actionRow('choose-purpose', say('purpose'), () => admin.attempt(() => askForPurpose(admin)));
  const teachers = actionRow('review-teachers', say('teachers'), () => admin.attempt(async () => {
    const { field, save } = await teacherList(admin.user);
    showForm(admin, [field], save);
  }));
  const rows = [purpose.row, teachers.row];
  for (const row of rows) row.querySelector('h4').ariaLevel = 3; // directly below the dialog's title
  const list = element('ul', { id: 'purpose-rows', className: 'action-rows', hidden: true }, ...rows);
  return {
    list,
    /** @param {AccountSettings} settings */
    show({ finalidade: chosen }) {
      list.hidden = false;
      purpose.update({ label: say(chosen ? 'change' : 'choose'), explanation: say(chosen ?? 'notChosen') });
      const hidden = !hasTeachers(chosen);
      teachers.update({ label: say('review'), explanation: say('teachersHelp'), hidden });
    },
  };
}
