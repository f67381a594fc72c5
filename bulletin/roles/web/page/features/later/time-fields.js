// @ts-check
// The fields in which the user chooses a time, and perhaps a text, for a question's dialog.

import { Refused } from '../../api/ask.js';
import { element } from '../../basics/dom.js';
import { dateFormatter, deviceZone, language } from '../../basics/locale.js';
import { fromField, toField, usualTimes } from '../../model/local-time.js';
import { say } from './sentences.js';

/** @param {number} seconds */
export function inWords(seconds) {
  const time = new Date(seconds * 1000);
  const year = time.getFullYear() === new Date().getFullYear() ? undefined : 'numeric';
  return dateFormatter(language,
    { weekday: 'short', day: 'numeric', month: 'short', year, hour: 'numeric', minute: '2-digit' }).format(time);
}

/** @type {(at: number, isWeekly?: boolean) => string} */
export const describeTime = (at, isWeekly) => (isWeekly ? say('weeklyFrom', { time: inWords(at) }) : inWords(at));

/** @param {Parameters<typeof say>[0]} problem Returns an error that the dialog shows. */
export const refusal = (problem) => new Refused({ description: say(problem) });

export class TimeFields {
  #input = element('input', { type: 'datetime-local', required: true });
  #weekly = element('input', { type: 'checkbox' });
  #understood = element('p', { className: 'muted', role: 'status' });

  /**
   * @param {Date | undefined} initial
   * @param {{mayRepeat?: boolean, isWeekly?: boolean}} options
   */
  constructor(initial, { mayRepeat = false, isWeekly = false } = {}) {
    this.#input.value = this.#input.defaultValue = initial ? toField(initial) : '';
    this.#weekly.checked = this.#weekly.defaultChecked = isWeekly;
    const choices = /** @type {const} */ (['inAnHour', 'tomorrow', 'monday']).map((name) => {
      const onclick = () => {
        this.#input.value = toField(usualTimes()[name]);
        this.#describe();
      };
      return element('button', { type: 'button', className: 'plain', name, onclick }, say(name));
    });
    this.node = element('div', { className: 'later-time', oninput: () => this.#describe() },
      element('div', { className: 'later-links' }, ...choices),
      element('label', {}, say('time'), this.#input),
      mayRepeat ? element('label', { className: 'tick' }, this.#weekly, say('weekly')) : '',
      this.#understood);
    this.#describe();
  }

  /** The field doesn't show the day of the week. */
  #describe() {
    this.#input.form?.querySelector('.error').replaceChildren(); // it was about the previous choice
    const time = fromField(this.#input.value);
    this.#understood.textContent =
      time instanceof Date ? describeTime(Number(time) / 1000, this.#weekly.checked) : '';
  }

  get isChanged() {
    return this.#input.value !== this.#input.defaultValue || this.#weekly.checked !== this.#weekly.defaultChecked;
  }

  /** Returns the fields of a request, or throws a refusal. */
  read() {
    const time = fromField(this.#input.value);
    if (typeof time === 'string') throw refusal(time);
    const weekly = this.#weekly.checked;
    return { at: Number(time) / 1000, weekly, ...(weekly && { time_zone: deviceZone() }) };
  }
}

/** @param {string} value */
export function textField(value, { isNote = false } = {}) {
  const input = element('textarea', { rows: isNote ? 2 : 4, dir: 'auto', value });
  return { input, node: element('label', { className: 'later-text' }, say(isNote ? 'note' : 'text'), input) };
}
