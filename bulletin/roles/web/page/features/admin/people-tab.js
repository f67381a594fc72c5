// @ts-check
// The list of the board's people, which the servers search.

import { arrange, element, icon } from '../../basics/dom.js';
import { choose } from '../../basics/text.js';
import { endsSoon } from '../../model/names/guests.js';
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
  const { board } = admin.account;
  /** @type {Map<string, Replies.Profile>} */
  let people = new Map();
  const get = (/** @type {string} */ name) =>
    /** @type {Replies.Profile} */ (people.get(name) ?? board.profiles.get(name));
  const search = element('input', { id: 'people-search', type: 'search', dir: 'auto', placeholder: say('findPerson'), 'aria-label': say('findPerson'), autocomplete: 'off', oninput: () => admin.reload() });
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
  const busiest = busiestAccounts((name) => (get(name) ? () => openDetails(name, search) : undefined));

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
  const show = async () => {
    const query = search.value.trim();
    const { people: found, more, total } = await fetchPeople(board, query, ROWS_MAX);
    people = new Map(found.map((person) => [person.name, person]));
    const rank = (/** @type {string} */ name) => {
      const { removed, administrator, guest_until: until } = get(name);
      return removed ? 3 : administrator ? 0 : endsSoon(until) ? 1 : 2;
    };
    const label = (/** @type {string} */ name) => shownName(get(name));
    /** @type {string[]} */
    const names = query ? [...people.keys()] : choose([...people.keys()], '', null, Infinity, label).names;
    arrange(list, names.sort((a, b) => rank(a) - rank(b)).map((key) => ({ key })), createRow, updateRow);
    const shown = names.length;
    const text = more
      ? say(query ? 'firstMatches' : 'someOfPeople', { shown, count: total })
      : say(shown ? 'peopleCount' : 'nobodyFound', { number: shown });
    if (count.textContent !== text) count.textContent = text;
  };

  const view = {
    content: element('div', {}, busiest.section, search, count, list),
    async load() {
      await show();
      if (!search.value) await busiest.load();
    },
  };
  return view;
}
