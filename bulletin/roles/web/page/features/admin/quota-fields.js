// @ts-check
// The fields of the board's settings for the attachment quotas.

import { read } from '../../api/ask.js';
import { element } from '../../basics/dom.js';
import { TEACHER_QUOTA_BYTES, USER_QUOTA_BYTES } from '../../basics/limits.js';
import { sentenceTable } from '../../basics/sentence-table.js';
import { hasTeachers } from '../../model/names/teachers.js';
import { labelled } from '../entry/fields.js';

const GIB = 2 ** 30;
const [GIB_MIN, GIB_MAX] = [0.001, 1e6];

const say = sentenceTable({
  member: 'Space for each member’s attachments, in GiB',
  teacher: 'Space for each teacher’s attachments, in GiB',
});

/** @param {'member' | 'teacher'} role */
function quotaField(role) {
  const input = element('input', { type: 'number', id: `${role}-quota`, step: 'any', required: true });
  let stored = 0;
  const rounded = () => Number((stored / GIB).toPrecision(4));
  const isChanged = () => input.valueAsNumber !== rounded();
  return {
    label: labelled(say(role), input),
    isChanged,
    stored: () => stored,
    bytes: () => (isChanged() ? Math.round(input.valueAsNumber * GIB) : stored),
    fill(bytes = 0) {
      stored = bytes;
      input.value = rounded();
      // A command may have set a quota beyond these bounds, which must not block the form.
      Object.assign(input, { min: Math.min(GIB_MIN, rounded() || GIB_MIN), max: Math.max(GIB_MAX, rounded()) });
    },
  };
}

/** @param {import('./dialog.js').AdminDialog} admin */
export function quotaFields(admin) {
  const [member, teacher] = [quotaField('member'), quotaField('teacher')];
  return {
    fields: [member.label, teacher.label],
    /** @param {AccountSettings} settings */
    fill({ espaco_conta: ofMember, espaco_professor: ofTeacher = ofMember, finalidade: purpose }) {
      member.fill(ofMember);
      teacher.fill(ofTeacher);
      teacher.label.hidden = !hasTeachers(purpose) && ofTeacher === ofMember;
    },
    async save() {
      if (!member.isChanged() && !teacher.isChanged()) return;
      const [ofMember, ofTeacher] = [member.bytes(), teacher.bytes()];
      // Until the teachers' quota is set, it follows the members'. An interruption must not leave it lowered.
      const hasDefaults = member.stored() === USER_QUOTA_BYTES && teacher.stored() === TEACHER_QUOTA_BYTES;
      if (teacher.isChanged() || hasDefaults) await admin.set('espaco_professor', ofTeacher);
      if (member.isChanged()) await admin.set('espaco_conta', ofMember);
      // Two equal quotas may have moved together, but the form promises what it shows.
      const { settings } = await read('settings', { mine: true });
      if (!teacher.label.hidden && settings.espaco_professor !== ofTeacher) {
        await admin.set('espaco_professor', ofTeacher);
      }
      member.fill(ofMember);
      teacher.fill(ofTeacher);
    },
  };
}
