// The wall clock of a series, in a zone other than the device's.

import assert from 'node:assert/strict';
import test from 'node:test';

import { load } from './page.js';

const { describeTime, fromField, isDeviceZone, nextWeekly, seriesOf, soonestWeekly, timeOf, toField } =
  await load('model/local-time', 'features/later/time-fields', 'widgets/time-zones');

process.env.TZ = 'Pacific/Honolulu';

const WORKDAYS = [1, 2, 3, 4, 5];
const NOW = new Date('2027-01-07T22:00Z'); // Thursday noon on the device, and Friday at 11:00 in Auckland

test('a field has the wall clock of its zone', () => {
  for (const [zone, value, instant] of [
    [undefined, '2027-01-10T10:30', '2027-01-10T20:30Z'],
    ['UTC', '2027-01-10T20:30', '2027-01-10T20:30Z'],
    ['Pacific/Kiritimati', '2027-01-11T10:30', '2027-01-10T20:30Z'],
    ['Asia/Kathmandu', '2027-01-11T02:15', '2027-01-10T20:30Z'],
    ['America/St_Johns', '2027-01-10T17:00', '2027-01-10T20:30Z'],
    ['Europe/Berlin', '2027-03-28T03:00', '2027-03-28T01:00Z'],
    ['Europe/Berlin', '2027-10-31T02:30', '2027-10-31T00:30Z'], // the first of the repeated hour
    ['Pacific/Auckland', '2027-04-04T03:30', '2027-04-03T15:30Z'],
  ]) assert.deepEqual([toField(new Date(instant), zone), fromField(value, zone, NOW)], [value, new Date(instant)]);
});

test('a value that names no time says why', () => {
  for (const [value, problem] of
    [['', 'noTime'], ['0002-01-01T08:00', 'pastTime'], ['2027-03-28T02:30', 'skippedTime']]) {
    assert.equal(fromField(value, 'Europe/Berlin', NOW), problem);
  }
  assert.equal(toField(timeOf('2027-03-28T02:30', 'Europe/Berlin'), 'Europe/Berlin'), '2027-03-28T03:30');
});

test('a device whose zone has no name still has a clock', (t) => {
  process.env.TZ = 'ABC-3';
  t.after(() => { process.env.TZ = 'Pacific/Honolulu'; });
  assert.deepEqual([toField(NOW), fromField('2027-01-08T02:00', undefined, NOW) - NOW], ['2027-01-08T01:00', 3_600_000]);
});

test('a series goes on at its next chosen day, by the calendar of its zone', () => {
  const series = { weekdays: WORKDAYS, zone: 'Pacific/Auckland' };
  for (const [value, next] of [
    ['2027-01-08T12:00', '2027-01-08T12:00'],
    ['2027-01-08T09:30', '2027-01-11T09:30'],
    ['2026-07-01T12:00', '2027-01-08T12:00'],
    ['2027-04-03T09:30', '2027-04-05T09:30'], // over the end of summer time
  ]) assert.equal(nextWeekly(value, series, NOW), next);
  assert.equal(soonestWeekly('2027-04-05T12:00', series, NOW), '2027-01-08T12:00');
});

test('a series of level 26 has the day of its next time, in its own zone', () => {
  const at = Number(NOW) / 1000;
  assert.deepEqual(seriesOf({ at, time_zone: 'Pacific/Auckland' }), { zone: 'Pacific/Auckland', weekdays: [5] });
  assert.equal(seriesOf({ at }), undefined);
});

test('only another zone is named, even one that the browser lacks', () => {
  const isNamed = (zone) => describeTime(0, seriesOf({ at: 0, time_zone: zone })).includes(zone);
  assert.deepEqual(['Pacific/Honolulu', 'Europe/Berlin', 'Europe/Future'].map(isNamed), [false, true, true]);
  assert.ok(isDeviceZone('US/Hawaii'));
});
