// @ts-check
// The choice of language, in the menu and under the login. The web role keeps it in a cookie, and translates
// the page before sending it.

import { element, find } from '../basics/dom.js';
import { say } from '../basics/sentences.js';

const { dataset, lang } = document.documentElement;

/**
 * Returns a language's name in that language, so that somebody who can't read the page still finds it.
 * @param {string} code
 */
function ownName(code) {
  const name = new Intl.DisplayNames(code, { type: 'language' }).of(code) ?? code;
  return name[0].toLocaleUpperCase(code) + name.slice(1);
}

/** @type {(code: string, problem: HTMLElement) => Promise<void>} */
async function choose(code, problem) {
  const response = await fetch('language', { method: 'POST', body: code }).catch(console.warn);
  if (response?.ok) location.reload();
  else problem.textContent = say('languageFailed');
}

export function offerLanguages() {
  for (const place of ['login-languages', 'menu-language']) {
    const problem = element('p', { className: 'error', role: 'alert' });
    const buttons = (dataset.languages ?? 'en').split(' ').map((code) => element('button', {
      type: 'button', className: 'plain', lang: code, 'aria-current': `${lang.split('-')[0] === code}`,
      'data-keep-open': '', onclick: () => choose(code, problem),
    }, ownName(code)));
    find(place)?.append(...buttons, problem);
  }
}
