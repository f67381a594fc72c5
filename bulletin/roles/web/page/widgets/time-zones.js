// @ts-check
// Names and chooses time zones.

import { element } from '../basics/dom.js';
import { deviceZone, knownZone } from '../basics/locale.js';
import { sentenceTable } from '../basics/sentence-table.js';

const say = sentenceTable({
  zone: 'Time zone',
  onThisDevice: '{zone} (this device)',
});

/** @param {string} zone */
export const nameZone = (zone) => zone.replaceAll('_', ' ');

/**
 * Whether the device is in a zone. Some zones have two names, such as Asia/Kolkata and Asia/Calcutta.
 * @param {string} zone
 */
export const isDeviceZone = (zone) => [zone, knownZone(zone)].includes(deviceZone());

/**
 * Returns a field that offers all time zones. `zone` is first and selected, and the device's zone comes next.
 * @param {string} zone
 */
export function anyZoneField(zone) {
  const zones = [...new Set([zone, deviceZone(), ...Intl.supportedValuesOf('timeZone')])];
  const select = element('select', {}, ...zones.map((value) => element('option', { value }, nameZone(value))));
  return { node: element('label', {}, say('zone'), select), chosen: () => select.value };
}

/**
 * Returns a choice between `zone` and the device's zone. The node is empty if they are the same.
 * @param {string} zone
 */
export function otherZoneField(zone) {
  const own = deviceZone();
  if (isDeviceZone(zone)) return { node: '', chosen: () => zone };
  const select = element('select', { name: 'zone' },
    element('option', { value: zone }, nameZone(zone)),
    knownZone(own) ? element('option', { value: own }, say('onThisDevice', { zone: nameZone(own) })) : '');
  return { node: element('label', {}, say('zone'), select), chosen: () => select.value };
}
