// @ts-check
// The fields of the board's settings whose change needs no warning.

import { element } from '../../basics/dom.js';
import { EVIDENCE_DAYS_MAX } from '../../basics/limits.js';
import { labelled } from '../entry/fields.js';
import { say } from '../purpose/sentences.js';
import { rateLimitChoice } from './busiest.js';
import { quotaFields } from './quota-fields.js';

/** @param {string} text People copy an address without its scheme, as browsers show it. */
const withScheme = (text) => (/^[^\s/:]+\.\w/.test(text) ? `https://${text}` : text);

/** @param {import('./dialog.js').AdminDialog} admin */
export function plainSettings(admin) {
  const rateLimit = rateLimitChoice();
  const quotas = quotaFields(admin);
  const bots = element('input', { type: 'checkbox', id: 'reserve-bots' });
  const pins = element('input', { type: 'checkbox', id: 'members-pin' });
  const days = element('input',
    { type: 'number', id: 'evidence-days', min: 0, max: EVIDENCE_DAYS_MAX, placeholder: say('notKept') });
  const url = element('input',
    { id: 'privacy-url', inputMode: 'url', placeholder: 'https://', autocapitalize: 'off' });
  /** @returns {Record<string, string | number | boolean>} */
  const values = () => ({
    limite_ritmo: rateLimit.box.checked,
    robos_reservados: bots.checked,
    fixar_e_chamar: pins.checked,
    provas_dias: Number(days.value),
    privacidade: withScheme(url.value.trim()),
  });
  let stored = values();
  return {
    fields: [
      rateLimit.label,
      element('label', { className: 'tick' }, bots, element('span', {}, say('robos_reservados'))),
      element('label', { className: 'tick' }, pins, element('span', {}, say('fixar_e_chamar'))),
      labelled(say('evidenceDays'), days),
      labelled(say('privacyUrl'), url),
      ...quotas.fields,
    ],
    /** @param {Record<string, unknown>} settings */
    fill(settings) {
      rateLimit.box.checked = Boolean(settings.limite_ritmo);
      bots.checked = Boolean(settings.robos_reservados);
      pins.checked = Boolean(settings.fixar_e_chamar);
      days.value = settings.provas_dias || '';
      url.value = settings.privacidade ?? '';
      stored = values();
      quotas.fill(settings);
    },
    async save() {
      for (const [setting, value] of Object.entries(values())) {
        if (value !== stored[setting]) await admin.set(/** @type {SettingName} */ (setting), value || null);
        stored[setting] = value;
      }
      await quotas.save();
    },
  };
}
