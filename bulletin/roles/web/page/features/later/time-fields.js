// @ts-check
// The fields in which the user chooses a time, and perhaps a text, for a question's dialog.

import { Refused } from '../../api/ask.js';
import { element } from '../../basics/dom.js';
import { dateFormatter, deviceZone, knownZone, language } from '../../basics/locale.js';
import {
  fromField, nextWeekly, soonestWeekly, timeOf, toField, usualTimes, weekdayOf,
} from '../../model/local-time.js';
import { isDeviceZone, nameZone, otherZoneField } from '../../widgets/time-zones.js';
import { WeekdayToggles, nameDays } from '../../widgets/weekdays.js';
import { say } from './sentences.js';

/** @typedef {import('../../model/local-time.js').Series} Series */

/** @param {number} seconds */
export function inWords(seconds) {
  const time = new Date(seconds * 1000);
  const year = time.getFullYear() === new Date().getFullYear() ? undefined : 'numeric';
  return dateFormatter(language,
    { weekday: 'short', day: 'numeric', month: 'short', year, hour: 'numeric', minute: '2-digit' }).format(time);
}

/**
 * Returns a time zone, or the device's zone if the browser doesn't know that one.
 * @param {string} zone
 */
const clockOf = (zone) => knownZone(zone) ?? deviceZone();

/**
 * Returns when an entry repeats, if it does. A board at level 26 may not name the day.
 * @param {Pick<Replies.ScheduledPost, 'at' | 'weekdays' | 'time_zone'>} entry
 * @returns {Series | undefined}
 */
export function seriesOf({ at, weekdays, time_zone: zone }) {
  if (!zone) return undefined;
  return { zone, weekdays: weekdays ?? [weekdayOf(toField(new Date(at * 1000), clockOf(zone)))] };
}

/** @type {(at: number, series?: Series) => string} */
export function describeTime(at, series) {
  const time = inWords(at);
  if (!series) return time;
  const { weekdays, zone } = series;
  const days = nameDays(weekdays);
  if (isDeviceZone(zone)) return weekdays.length > 1 ? say('onDaysFrom', { days, time }) : say('weeklyFrom', { time });
  return say('inZoneFrom', { days, zone: nameZone(zone), time });
}

/** @param {Parameters<typeof say>[0]} problem Returns an error that the dialog shows. */
export const refusal = (problem) => new Refused({ description: say(problem) });

/** The date, the time and the days of a series are those of its own zone, wherever it is edited. */
export class TimeFields {
  #input = element('input', { type: 'datetime-local', required: true });
  #weekly = element('input', { type: 'checkbox' });
  #understood = element('p', { className: 'muted', role: 'status' });
  #toggles;
  #zone;
  #offersDays;
  /** Whether the ticked day of the week follows the date. That ends when the user chooses days. */
  #dayFollowsDate;
  /**
   * Whether the date moves to the series' next time when the user changes its days. That is so for a series
   * that has begun, so that an added day counts in this week too.
   */
  #dateFollowsDays = false;
  #initialState;

  /**
   * @param {Date | undefined} initial
   * @param {object} options
   * @param {import('../../state/store.js').Store} [options.repeatsOn] The board, if the post may repeat.
   * @param {Series} [options.series] How it repeats so far.
   * @param {boolean} [options.resumes] Whether to propose the next time of a series whose time is past.
   */
  constructor(initial, { repeatsOn, series, resumes = false } = {}) {
    this.#toggles = new WeekdayToggles(say('days'), series?.weekdays ?? []);
    this.#zone = otherZoneField(series?.zone ?? deviceZone());
    this.#offersDays = Boolean(repeatsOn?.supports('LATER_WEEKDAYS'));
    this.#dayFollowsDate = this.#toggles.days.length <= 1;
    this.#weekly.checked = Boolean(series);
    this.#input.value = initial ? toField(initial, this.#clock) : '';
    if (series) {
      const onClock = { ...series, zone: this.#clock };
      if (resumes) this.#input.value = nextWeekly(this.#input.value, onClock);
      this.#dateFollowsDays = this.#input.value === soonestWeekly(this.#input.value, onClock);
    }
    const choices = /** @type {const} */ (['inAnHour', 'tomorrow', 'monday']).map((name) => {
      const onclick = () => {
        this.#input.value = toField(usualTimes()[name], this.#clock);
        this.#changed(this.#input);
      };
      return element('button', { type: 'button', className: 'plain', name, onclick }, say(name));
    });
    const oninput = (/** @type {Event} */ event) => this.#changed(/** @type {Node} */ (event.target));
    this.node = element('div', { className: 'later-time', oninput },
      element('div', { className: 'later-links' }, ...choices),
      element('label', {}, say('time'), this.#input),
      this.#zone.node,
      repeatsOn ? element('label', { className: 'tick' }, this.#weekly, say('weekly')) : '',
      this.#toggles.node,
      this.#understood);
    this.#update();
    this.#initialState = this.#state;
  }

  get #clock() {
    return clockOf(this.#zone.chosen());
  }

  get #state() {
    return [this.#input.value, this.#weekly.checked, this.#zone.chosen(), ...this.#toggles.days].join();
  }

  /** @param {Node} field */
  #changed(field) {
    this.#input.form?.querySelector('.error').replaceChildren(); // it was about the previous choice
    if (field === this.#input) this.#dateFollowsDays = false;
    if (this.#toggles.node.contains(field)) {
      this.#dayFollowsDate = false;
      const series = { weekdays: this.#toggles.days, zone: this.#clock };
      if (this.#dateFollowsDays && series.weekdays.length) this.#input.value = soonestWeekly(this.#input.value, series);
    }
    this.#update();
  }

  /**
   * Updates the ticked days, and spells out when the post will be sent. The date field alone shows neither
   * the day of the week, nor that a series begins on a later day.
   */
  #update() {
    if (this.#dayFollowsDate) this.#toggles.days = [weekdayOf(this.#input.value)];
    this.#toggles.node.hidden = !(this.#offersDays && this.#weekly.checked);
    const choice = this.#choice();
    this.#understood.textContent = typeof choice === 'string' ? '' : describeTime(choice.first, choice.series);
  }

  /**
   * Returns the field's time as `at`, the time of the first post as `first`, and the series if there is one.
   * If the choice is invalid, this returns the key of the sentence that says why.
   * @returns {{at: number, first: number, series?: Series} | Parameters<typeof say>[0]}
   */
  #choice() {
    const [{ value }, zone, weekdays] = [this.#input, this.#clock, this.#toggles.days];
    const time = fromField(value, zone);
    if (typeof time === 'string') return time;
    const at = Number(time) / 1000;
    if (!this.#weekly.checked) return { at, first: at };
    if (!weekdays.length) return 'noDays';
    const first = Number(timeOf(nextWeekly(value, { weekdays, zone }), zone)) / 1000;
    return { at, first, series: { weekdays, zone: this.#zone.chosen() } };
  }

  get isChanged() {
    return this.#state !== this.#initialState;
  }

  /**
   * Returns the fields of a request, or throws a refusal.
   * It sends the field's time, and leaves it to the board to move that to the first chosen day. The board
   * takes the series' time of day from `at`, and on the first day, daylight saving time may skip that time.
   */
  read() {
    const choice = this.#choice();
    if (typeof choice === 'string') throw refusal(choice);
    const { at, series } = choice;
    if (!series) return { at, weekly: false };
    return { at, weekly: true, time_zone: series.zone, ...(this.#offersDays && { weekdays: series.weekdays }) };
  }
}

/** @param {string} value */
export function textField(value, { isNote = false } = {}) {
  const input = element('textarea', { rows: isNote ? 2 : 4, dir: 'auto', value });
  return { input, node: element('label', { className: 'later-text' }, say(isNote ? 'note' : 'text'), input) };
}
