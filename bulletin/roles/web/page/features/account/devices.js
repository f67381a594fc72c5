// Where a person is logged in, with buttons that end a login: for a lost phone.

import { read, write } from '../../api/ask.js';
import { element, row } from '../../basics/dom.js';
import { dateFormatter, wanted } from '../../basics/locale.js';
import { say } from '../../basics/sentences.js';
import { orOfferReload } from '../../widgets/lazy.js';
import { reason } from '../../widgets/question.js';
import { say as sayAccount } from './sentences.js';

const moment = dateFormatter(wanted, { dateStyle: 'short', timeStyle: 'short' });

/** The list, which fills itself. */
export function devices(user) {
  const heading = element('h3', { tabIndex: -1 }, say('devicesHelp'));
  const list = element('ul', { className: 'rows' });
  const problem = element('p', { className: 'error', role: 'alert' });

  const patiently = async (change) => {
    problem.textContent = '';
    try {
      await change();
    } catch (error) {
      problem.textContent = reason(error);
    }
  };
  const item = ([token, { aparelho, desde, este: mine }]) => {
    const name = aparelho || say('unnamedDevice');
    if (mine) return row(name, say('thisDevice'));
    const time = moment.format(desde * 1000);
    const end = () => patiently(async () => {
      await write('set', { user, setting: 'ficha', which: token });
      button.parentElement.remove();
      heading.focus();
    });
    const button = element('button', { type: 'button', className: 'plain danger',
      'aria-label': say('logOutWhere', { name, time }), onclick: end }, say('logOut'));
    return row(name, say('since', { time }), button);
  };
  patiently(async () => {
    const { settings } = await read('settings');
    list.replaceChildren(...Object.entries(settings.ficha).sort(([, a], [, b]) => b.desde - a.desde).map(item));
  });
  const everywhere = element('button', { type: 'button', id: 'log-out-everywhere', className: 'danger' },
    sayAccount('logOutEverywhere'));
  everywhere.onclick = () =>
    patiently(async () => (await orOfferReload(import('./take-back.js')))?.logOutEverywhere(user));
  return element('section', {}, heading, list, element('footer', {}, everywhere), problem);
}
