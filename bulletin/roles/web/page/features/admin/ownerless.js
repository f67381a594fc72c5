// @ts-check
// The private channels that have no owner. Their members can't add anybody, and an administrator outside them can't open their settings.

import { write } from '../../api/ask.js';
import { arrange, element } from '../../basics/dom.js';
import { choose } from '../../basics/text.js';
import { readable } from '../../model/names/readable.js';
import { shownName } from './people.js';
import { say } from './sentences.js';

const ROWS_MAX = 50; // the others follow as these get owners

/** @param {import('./dialog.js').AdminDialog} admin */
export function ownerlessChannels(admin) {
  /** @type {Map<string, import('./people.js').Person>} */
  let candidates = new Map();
  const list = element('ul', { className: 'action-rows' });
  const done = element('p', { className: 'muted', role: 'status' });
  const offer = element('div', { hidden: true }, element('h3', {}, say('ownerless')), element('small', { className: 'muted' }, say('ownerlessHelp')), list);
  const label = (/** @type {string} */ name) => {
    const shown = shownName(/** @type {import('./people.js').Person} */ (candidates.get(name)));
    return shown === name ? name : `${shown} (${readable(name)})`;
  };

  const createRow = (/** @type {{key: string}} */ { key: channel }) => {
    const shown = `#${readable(channel)}`;
    const select = element('select', { required: true, 'aria-label': say('newOwnerOf', { channel: shown }) }, element('option', { value: '' }, say('choosePerson')));
    const fill = () => {
      if (select.length > 1) return; // filled on demand, since every row offers the whole board
      const { names } = choose([...candidates.keys()], '', () => false, Infinity, label);
      select.append(...names.map((/** @type {string} */ value) => element('option', { value }, label(value))));
    };
    select.onfocus = select.onpointerdown = fill;
    const onsubmit = (/** @type {Event} */ event) => {
      event.preventDefault();
      admin.attempt(async () => {
        const which = select.value;
        await write('set', { user: admin.user, channel, setting: 'papel', which, value: 'dono' });
        done.textContent = say('madeOwner', { name: label(which), channel: shown });
        admin.refresh();
      });
    };
    return element('li', {}, element('div', {}, element('bdi', {}, shown)),
      element('form', { className: 'controls', onsubmit }, select, element('button', { className: 'outlined' }, say('makeOwner'))));
  };

  return {
    section: element('section', { id: 'ownerless' }, offer, done),
    /**
     * @param {string[]} channels
     * @param {import('./people.js').Person[]} people
     */
    show(channels, people) {
      candidates = new Map(people.filter((person) => person.has_password && !person.removed).map((person) => [person.name, person]));
      offer.hidden = !channels.length;
      arrange(list, channels.slice(0, ROWS_MAX).map((key) => ({ key })), createRow, undefined);
    },
  };
}
