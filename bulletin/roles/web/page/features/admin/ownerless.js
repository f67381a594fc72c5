// @ts-check
// The private channels that have no owner. Their members can't add anybody, and an administrator outside them can't open their settings.

import { Refused, write } from '../../api/ask.js';
import { arrange, element } from '../../basics/dom.js';
import { displayName } from '../../model/names/directory.js';
import { readable } from '../../model/names/readable.js';
import { ignoreFailure } from '../../state/people-requests.js';
import { fetchSpaces } from '../../state/space-requests.js';
import { PeoplePicker } from '../../widgets/people/picker.js';
import { say } from './sentences.js';

const ROWS_MAX = 50; // the others follow as these get owners

/** @param {import('./dialog.js').AdminDialog} admin */
export function ownerlessChannels(admin) {
  let rowCount = 0;
  const list = element('ul', { className: 'action-rows' });
  const done = element('p', { className: 'muted', role: 'status' });
  const offer = element('div', { hidden: true }, element('h3', {}, say('ownerless')), element('small', { className: 'muted' }, say('ownerlessHelp')), list);
  const label = (/** @type {string} */ name) => {
    const shown = displayName(name);
    return shown === name ? name : `${shown} (${readable(name)})`;
  };

  const createRow = (/** @type {{key: string}} */ { key: channel }) => {
    const shown = `#${readable(channel)}`;
    rowCount += 1;
    const picker = new PeoplePicker(admin.account.board, {
      id: `new-owner-${rowCount}`,
      label: say('newOwnerOf', { channel: shown }),
      needsPassword: () => true,
      skips: () => false,
    });
    const onsubmit = (/** @type {Event} */ event) => {
      event.preventDefault();
      admin.attempt(async () => {
        if (!(await picker.commit())) return;
        const [which, other] = picker.users();
        if (!which || other) throw new Refused({ description: say('choosePerson') });
        await write('set', { user: admin.user, channel, setting: 'papel', which, value: 'dono' });
        done.textContent = say('madeOwner', { name: label(which), channel: shown });
        admin.refresh();
      });
    };
    return element('li', {}, element('div', {}, element('bdi', {}, shown)),
      element('form', { className: 'controls', onsubmit }, picker.element,
        element('button', { className: 'outlined' }, say('makeOwner'))));
  };

  return {
    section: element('section', { id: 'ownerless' }, offer, done),
    /** @param {string[]} names The spaces among them are left to the list of classes. */
    async show(names) {
      const listed = (await fetchSpaces(admin.user, { names }).catch(ignoreFailure)) ?? [];
      const spaces = new Set(listed.flatMap((space) => space.channels));
      const channels = names.filter((name) => !spaces.has(name));
      offer.hidden = !channels.length;
      arrange(list, channels.slice(0, ROWS_MAX).map((key) => ({ key })), createRow, undefined);
    },
  };
}
