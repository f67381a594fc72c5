// @ts-check
// The board's name and purpose, who may join it, and who creates and owns its channels.

import { read } from '../../api/ask.js';
import { element } from '../../basics/dom.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { boardNameField, channelPolicyChoice, labelled, policyChoice } from '../entry/fields.js';
import { say as sayEntry } from '../entry/sentences.js';
import { say as sayOfGuests } from '../../widgets/guests/sentences.js';
import { contactSection } from './contact-section.js';
import { purposeRows } from '../purpose/settings.js';
import { joiningRow } from './joining-row.js';
import { handlesSection } from './handles-section.js';
import { ownerlessChannels } from './ownerless.js';
import { fetchPeople } from './people.js';
import { plainSettings } from './plain-settings.js';
import { profilesRow } from './profile-rows.js';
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
  const contact = contactSection(admin);
  const handles = handlesSection(admin);
  const ownerless = ownerlessChannels(admin);
  let stored = { name: '', policy: '', channelPolicy: '' };
  const plain = plainSettings(admin);
  const purpose = purposeRows(admin);
  const joining = joiningRow(admin);
  const profiles = profilesRow(admin);
  purpose.list.append(joining.row, profiles.row);
  let withoutPassword = 0;
  const chosenPolicy = () => String(new FormData(form).get('policy'));

  /** What the chosen policy would do to the people who are here now. */
  const consequence = () => {
    const policy = chosenPolicy();
    if (policy === stored.policy) return '';
    if (stored.policy === 'convite') {
      const hasGuests = [...admin.account.board.profiles.values()].some(({ guest }) => guest);
      return say('becomesReadable') + (hasGuests ? ` ${sayOfGuests('policyOpens')}` : '');
    }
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
      const chosen = { name: name.value.trim(), policy: chosenPolicy(), channelPolicy: String(new FormData(form).get('channel_policy')) };
      if (chosen.name !== stored.name) await admin.set('nome', chosen.name);
      stored.name = chosen.name; // each at once, since the next write may be refused
      if (chosen.policy !== stored.policy) await admin.set('politica', chosen.policy);
      stored.policy = chosen.policy;
      admin.account.board.settings.politica = chosen.policy; // the next tab may be opened before the account has been reloaded
      warning.textContent = '';
      if (chosen.channelPolicy !== stored.channelPolicy) await admin.set('criar_canais', chosen.channelPolicy);
      stored.channelPolicy = chosen.channelPolicy;
      await plain.save();
      saved.textContent = say('saved');
    });
  };

  return {
    content: element('div', {}, purpose.list, form, handles.section, contact.section, ownerless.section),
    async load() {
      const { settings } = await read('settings');
      await ownerless.show(settings.sem_dono ?? []);
      handles.show(settings);
      contact.show(settings);
      purpose.show(settings);
      joining.show(settings);
      profiles.show(settings);
      if (form.firstChild) return; // a reload must not overwrite what is being typed
      const { nome = '', politica = '', criar_canais = '' } = settings;
      stored = { name: nome, policy: politica, channelPolicy: criar_canais };
      Object.assign(name, { value: stored.name, required: Boolean(stored.name) });
      withoutPassword = (await fetchPeople(admin.account.board, '', 1)).without_password;
      plain.fill(settings);
      form.append(
        labelled(sayEntry('boardName'), name),
        policyChoice(stored.policy),
        warning,
        channelPolicyChoice('channel-policy', stored.channelPolicy),
        ...plain.fields,
        element('div', { className: 'controls' }, element('button', {}, sayCommon('save')), saved),
      );
    },
  };
}
