// @ts-check
// The question what the board is for, and the settings that each answer proposes.

import { element, patch } from '../../basics/dom.js';
import { say } from './sentences.js';

/**
 * @typedef {SettingValues['finalidade']} Purpose
 * @typedef {'politica' | 'contato' | 'anuncios' | 'robos_reservados' | 'provas_dias' | 'fixar_e_chamar'
 *   | 'adesao'} Setting
 * @typedef {[Setting, SettingValues[Setting]]} Proposal
 */

const EVIDENCE_DAYS = 185; // at least six months

/** @type {Record<Purpose, Proposal[]>} The policy is first, because an open board refuses a contact rule. */
const PROPOSALS = {
  escola: [
    ['politica', 'convite'],
    ['contato', 'professores'],
    ['anuncios', true], // of the first channel
    ['robos_reservados', true],
    ['provas_dias', EVIDENCE_DAYS],
  ],
  universidade: [['provas_dias', EVIDENCE_DAYS]],
  equipe: [['fixar_e_chamar', true], ['adesao', true]],
};

/**
 * Returns the proposals that would change something. A period that somebody has chosen stays.
 * @param {Purpose} purpose
 * @param {Record<string, unknown>} settings
 */
const proposalsFor = (purpose, settings) => PROPOSALS[purpose].filter(
  ([setting, value]) => (typeof value === 'number' ? !settings[setting] : settings[setting] !== value));

/**
 * @param {AccountSettings} settings The board's current ones.
 * @param {(purpose: Purpose) => void} changed
 * @param {() => boolean} admitsGuests Whether links will create guests. When its answer changes, call the
 *   `explain` that this function returns.
 * @param {Setting[]} omitted The settings not to propose. By default, these are the two that only the setup
 *   offers: announcements in the first channel, and joining. A board that is already in use can't
 *   switch joining on without the dialog that enrols people.
 */
export function purposeChoice(settings, changed, admitsGuests, omitted = ['anuncios', 'adesao']) {
  let chosen = settings.finalidade;
  /** @type {{proposal: Proposal, box: HTMLInputElement}[]} */
  let offers = [];
  const proposals = element('fieldset', { id: 'proposals', className: 'ticks', hidden: true });
  const effect = element('small', { role: 'status' });
  const explain = () => {
    const guests = chosen === 'equipe' && admitsGuests() ? ` ${say('linksCreateGuests')}` : '';
    patch(effect, { textContent: chosen ? say(`${chosen}Effect`) + guests : '' });
  };

  /** @param {Purpose} purpose */
  const choose = (purpose) => {
    chosen = purpose;
    explain();
    const checked = purpose !== settings.finalidade; // Otherwise an administrator has declined them before.
    offers = proposalsFor(purpose, settings).filter(([setting]) => !omitted.includes(setting)).map((proposal) =>
      ({ proposal, box: element('input', { type: 'checkbox', value: proposal[0], checked }) }));
    const rows = offers.map(({ proposal: [setting, value], box }) =>
      element('label', { className: 'tick' }, box, element('span', {}, say(setting, { value: `${value}` }))));
    proposals.replaceChildren(element('legend', {}, say('proposals')), ...rows);
    proposals.hidden = !rows.length;
    changed(purpose);
  };
  const answers = /** @type {Purpose[]} */ (Object.keys(PROPOSALS)).map((value) => {
    const radio = { type: 'radio', name: 'purpose', value, required: true, checked: value === chosen };
    return element('label', {}, element('input', { ...radio, onchange: () => choose(value) }), say(value));
  });
  const legend = element('legend', {}, say('question'));
  if (chosen) choose(chosen);
  return {
    fields: [element('fieldset', { id: 'purposes', className: 'choice' }, legend, ...answers, effect), proposals],
    explain,
    purpose: () => /** @type {Purpose} */ (chosen),
    accepted: () => new Map(offers.filter(({ box }) => box.checked).map(({ proposal }) => proposal)),
  };
}
