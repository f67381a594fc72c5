// @ts-check
// A channel's kind, and the radio buttons that choose it.

import { element } from '../../basics/dom.js';
import { say } from '../threads/sentences.js';

/** @typedef {'discussion' | 'announcements' | 'threads'} Kind */

/** @type {Kind[]} */
const KINDS = ['discussion', 'threads', 'announcements'];
const SETTINGS = { announcements: 'anuncios', threads: 'fios' };

/** @type {(settings: ChannelSettings) => Kind} */
const kindIn = ({ anuncios, fios }) => (anuncios ? 'announcements' : fios ? 'threads' : 'discussion');

export class KindChoice {
  /** @type {HTMLInputElement[]} */
  #radios;

  /** @param {HTMLElement} fieldset An empty one with the id `X-kind`. The buttons get ids such as `X-threads`. */
  constructor(fieldset) {
    this.fieldset = fieldset;
    this.#radios = KINDS.map((kind) =>
      element('input', { type: 'radio', id: fieldset.id.replace(/kind$/, kind), name: 'kind', value: kind, defaultChecked: kind === 'discussion' }));
    fieldset.append(element('legend', {}, say('kind')), ...KINDS.map((kind, index) =>
      element('label', { className: 'tick' }, this.#radios[index], element('span', {}, say(kind), element('small', { className: 'muted' }, say(`${kind}Help`))))));
  }

  get value() {
    return /** @type {Kind} */ (this.#radios.find((radio) => radio.checked)?.value);
  }

  get #stored() {
    return /** @type {Kind} */ (this.#radios.find((radio) => radio.defaultChecked)?.value);
  }

  /** @param {Kind[]} kinds Those that the user may choose besides a discussion. */
  offer(kinds) {
    this.fieldset.hidden = !kinds.length;
    if (!kinds.includes(this.value)) this.#radios[0].checked = true;
    for (const radio of this.#radios.slice(1)) /** @type {HTMLElement} */ (radio.parentElement).hidden = !kinds.some((kind) => kind === radio.value);
  }

  /** @param {ChannelSettings} settings A choice that the user has changed stays as it is. */
  fill(settings) {
    if (this.value !== this.#stored) return;
    for (const radio of this.#radios) radio.checked = radio.defaultChecked = radio.value === kindIn(settings);
  }

  /** Returns the fields of the `set` request that makes the user's change, if there is one. Setting one kind removes the other. */
  change() {
    const [stored, chosen] = [this.#stored, this.value];
    if (chosen === stored) return null;
    if (chosen !== 'discussion') return { setting: SETTINGS[chosen], value: true };
    return stored === 'discussion' ? null : { setting: SETTINGS[stored], value: null };
  }
}
