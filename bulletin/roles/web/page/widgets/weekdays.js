// @ts-check
// Names and chooses days of the week. Day 1 is Monday, and 7 is Sunday.

import { element } from '../basics/dom.js';
import { language } from '../basics/locale.js';

const WEEK = [1, 2, 3, 4, 5, 6, 7];

/** @type {(day: number, weekday: 'short' | 'long') => string} The year 2024 began on a Monday. */
const nameOf = (day, weekday) => new Date(2024, 0, day, 12).toLocaleDateString(language, { weekday })
  .replace(/\.$/, ''); // a phone has no room for an abbreviation's full stop

/** @param {number[]} days */
export const nameDays = (days) => days.map((day) => nameOf(day, 'short')).join(', ');

export class WeekdayToggles {
  #boxes = WEEK.map((day) =>
    element('input', { type: 'checkbox', value: `${day}`, 'aria-label': nameOf(day, 'long') }));

  /**
   * @param {string} label
   * @param {number[]} days
   */
  constructor(label, days) {
    this.days = days;
    this.node = element('div', { className: 'weekdays', role: 'group', 'aria-label': label },
      ...this.#boxes.map((box, index) => element('label', {}, box, nameOf(WEEK[index], 'short'))));
  }

  get days() {
    return WEEK.filter((_, index) => this.#boxes[index].checked);
  }

  set days(days) {
    for (const [index, box] of this.#boxes.entries()) box.checked = days.includes(WEEK[index]);
  }
}
