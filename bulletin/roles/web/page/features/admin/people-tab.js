// @ts-check
// The list of everybody on the board.

import { arrange, element, icon } from '../../basics/dom.js';
import { choose } from '../../basics/text.js';
import { avatar, paintAvatar } from '../../widgets/people/avatar.js';
import { busiestAccounts } from './busiest.js';
import { badges, fetchPeople, shownName } from './people.js';
import { personView } from './person-view.js';
import { say } from './sentences.js';

const ROWS_MAX = 300; // with more people, searching is quicker than scrolling

/**
 * @param {import('./dialog.js').AdminDialog} admin
 * @returns {import('./dialog.js').View}
 */
export function peopleTab(admin) {
  /** @type {Map<string, import('./people.js').Person>} */
  let people = new Map();
  const get = (/** @type {string} */ name) => /** @type {import('./people.js').Person} */ (people.get(name));
  const search = element('input', { id: 'people-search', type: 'search', dir: 'auto', placeholder: say('findPerson'), 'aria-label': say('findPerson'), autocomplete: 'off', oninput: () => show() });
  const count = element('p', { className: 'muted', role: 'status' });
  const list = element('ul', { id: 'people-list' });

  /**
   * @param {string} name
   * @param {HTMLElement} origin Gets the focus back.
   */
  const openDetails = (name, origin) => {
    const details = personView(admin, get(name), () => {
      admin.show(view);
      (origin.isConnected ? origin : search).focus();
    });
    admin.show(details);
    details.content.querySelector('h3')?.focus();
  };
  const busiest = busiestAccounts((name) => (people.has(name) ? () => openDetails(name, search) : undefined));

  const createRow = (/** @type {{key: string}} */ { key: name }) => {
    const onclick = () => openDetails(name, button);
    const button = element('button', { type: 'button', className: 'plain', onclick },
      avatar(name), element('span', { className: 'names' }), element('span', { className: 'badges' }), icon('m8 5 5 5-5 5'));
    return element('li', {}, button);
  };
  const updateRow = (/** @type {HTMLElement} */ row, /** @type {{key: string}} */ { key: name }) => {
    const person = get(name);
    const state = JSON.stringify([person, badges(person).length]);
    if (row.dataset.state === state) return; // replacing what is under the pointer would lose a click
    row.dataset.state = state;
    const [face, names, labels] = row.querySelectorAll('button > span');
    const detail = [person.display_name && name, name === admin.user && say('you')].filter(Boolean).join(' · ');
    paintAvatar(/** @type {HTMLElement} */ (face), name);
    names.replaceChildren(element('bdi', {}, shownName(person)), element('small', { className: 'muted' }, detail));
    labels.replaceChildren(...badges(person));
  };
  const show = () => {
    const query = search.value.trim();
    const isAdministrator = (/** @type {string} */ name) => get(name).administrator;
    /** @type {{names: string[], left: number}} */
    const { names, left } = choose([...people.keys()], query, isAdministrator, ROWS_MAX, (name) => shownName(get(name)));
    const rank = (/** @type {string} */ name) => (get(name).removed ? 2 : isAdministrator(name) ? 0 : 1);
    arrange(list, names.sort((a, b) => rank(a) - rank(b)).map((key) => ({ key })), createRow, updateRow);
    const total = names.length + left;
    const text = left ? say('someOfPeople', { shown: names.length, count: total }) : say(total > 1 ? 'manyPeople' : total ? 'onePerson' : 'nobodyFound', { count: total });
    if (count.textContent !== text) count.textContent = text;
  };

  const view = {
    content: element('div', {}, busiest.section, search, count, list),
    async load() {
      people = new Map((await fetchPeople()).map((person) => [person.name, person]));
      show();
      await busiest.load();
    },
  };
  return view;
}
