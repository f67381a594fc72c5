// @ts-check
// The fields that choose days of the week and their time zone. Day 1 is Monday, and 7 is Sunday.

import { element } from '../basics/dom.js';
import { deviceZone, knownZone, language } from '../basics/locale.js';
import { sentenceTable } from '../basics/sentence-table.js';

const say = sentenceTable({
  zone: 'Time zone',
  onThisDevice: '{zone} (this device)',
});

const WEEK = [1, 2, 3, 4, 5, 6, 7];

/** @type {(day: number, weekday: 'short' | 'long') => string} The year 2024 began on a Monday. */
const nameOf = (day, weekday) => new Date(2024, 0, day, 12).toLocaleDateString(language, { weekday })
  .replace(/\.$/, ''); // a phone has no room for an abbreviation's full stop

/** @param {number[]} days */
export const nameDays = (days) => days.map((day) => nameOf(day, 'short')).join(', ');

/** @param {string} zone */
export const nameZone = (zone) => zone.replaceAll('_', ' ');

/** @param {string} zone Some have two names, such as Asia/Kolkata and Asia/Calcutta. */
export const isDeviceZone = (zone) => [zone, knownZone(zone)].includes(deviceZone());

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

/** @param {string} zone Returns a choice between it and the device's zone. The node is empty if they are the same. */
export function zoneChoice(zone) {
  const own = deviceZone();
  if (isDeviceZone(zone)) return { node: '', chosen: () => zone };
  const select = element('select', { name: 'zone' },
    element('option', { value: zone }, nameZone(zone)),
    knownZone(own) ? element('option', { value: own }, say('onThisDevice', { zone: nameZone(own) })) : '');
  return { node: element('label', {}, say('zone'), select), chosen: () => select.value };
}
