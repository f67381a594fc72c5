// @ts-check
// The board's name, and who may join it.

import { read } from '../ask.js';
import { element } from '../dom.js';
import { boardNameField, labelled, policyChoice } from '../entry/fields.js';
import { say as sayEntry } from '../entry/sentences.js';
import { say as sayCommon } from '../sentences.js';
import { fetchPeople } from './people.js';
import { say } from './sentences.js';

/**
 * @param {import('./dialog.js').AdminDialog} admin
 * @returns {import('./dialog.js').View}
 */
export function boardTab(admin) {
  const form = element('form', { id: 'board-form' });
  const warning = element('p', { className: 'caution', role: 'status' });
  const saved = element('span', { className: 'muted', role: 'status' });
  const name = boardNameField('board-name-field', '');
  let stored = { name: '', policy: '' };
  let withoutPassword = 0;
  const chosenPolicy = () => String(new FormData(form).get('policy'));

  /** What the chosen policy would do to the people who are here now. */
  const consequence = () => {
    const policy = chosenPolicy();
    if (policy === stored.policy) return '';
    if (stored.policy === 'convite') return say('becomesReadable');
    if (policy === 'aberto' || !withoutPassword) return '';
    return say(policy === 'convite' ? 'needInvitation' : 'needPassword', { count: withoutPassword });
  };
  form.oninput = () => {
    saved.textContent = '';
    warning.textContent = consequence();
  };
  form.onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    admin.attempt(async () => {
      const chosen = { name: name.value.trim(), policy: chosenPolicy() };
      if (chosen.name !== stored.name) await admin.set('nome', chosen.name);
      if (chosen.policy !== stored.policy) await admin.set('politica', chosen.policy);
      stored = chosen;
      admin.account.policy = chosen.policy; // the next tab may be opened before the account has been reloaded
      warning.textContent = '';
      saved.textContent = say('saved');
    });
  };

  return {
    content: form,
    async load() {
      if (form.firstChild) return; // a reload must not overwrite what is being typed
      const [about, people] = await Promise.all([read('about'), fetchPeople()]);
      stored = about;
      Object.assign(name, { value: about.name, required: Boolean(about.name) });
      withoutPassword = people.filter((person) => !person.has_password && !person.removed).length;
      form.append(labelled(sayEntry('boardName'), name), policyChoice(about.policy), warning, element('div', { className: 'controls' }, element('button', {}, sayCommon('save')), saved));
    },
  };
}
