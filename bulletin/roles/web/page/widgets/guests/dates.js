// @ts-check
// A guest's end. The board stores the local midnight after the last day, and people see that day.

import { element } from '../../basics/dom.js';
import { dateFormatter, language } from '../../basics/locale.js';
import { toField } from '../../model/local-time.js';

const format = dateFormatter(language, { dateStyle: 'medium' });

/** @param {Date} day */
const fieldValue = (day) => toField(day).slice(0, 10);

/** @param {number} end In seconds since the epoch. */
export const lastDay = (end) => format.format((end - 1) * 1000);

/** Returns a field for the last day, and a function that reads the end from it. An empty field means none. */
export function lastDayField(end = 0) {
  const field = element('input', {
    type: 'date', id: 'guest-until', min: fieldValue(new Date()), max: '9999-12-31',
    value: end ? fieldValue(new Date((end - 1) * 1000)) : '',
  });
  const read = () => {
    const [year, month, day] = field.value.split('-').map(Number);
    return field.value ? Number(new Date(year, month - 1, day + 1)) / 1000 : null;
  };
  return { field, read };
}
