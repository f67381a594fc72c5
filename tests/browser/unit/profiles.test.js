import assert from 'node:assert/strict';
import test from 'node:test';

import { Absences } from '../../../bulletin/roles/web/page/features/composer/absences.js';
import { suggest } from '../../../bulletin/roles/web/page/features/composer/suggestions.js';
import { hideDisplayNames } from '../../../bulletin/roles/web/page/model/names/directory.js';
import { lastDate, lastDay, localTime, profileTexts } from '../../../bulletin/roles/web/page/model/names/profile-texts.js';
import { hasProfiles } from '../../../bulletin/roles/web/page/model/names/profiles.js';
import { findTeachersIn } from '../../../bulletin/roles/web/page/model/names/teachers.js';
import { Directory } from '../../../bulletin/roles/web/page/state/directory.js';
import { reloadWhenSightChanges } from '../../../bulletin/roles/web/page/state/sight.js';

process.env.TZ = 'Pacific/Auckland';

const NOW = Date.parse('2027-01-12T10:00Z'); // a Tuesday, also in that zone
const seconds = (time) => Date.parse(time) / 1000;
const AWAY = { away_until: seconds('2027-01-16T00:00Z'), away_note: 'Ask Ana' };
const plain = (text) => text.replace(/[\u2068\u2069]/g, '');

function boardWith(context, ...people) {
  context.mock.timers.enable({ apis: ['Date', 'setTimeout'], now: NOW });
  const directory = new Directory(() => {});
  directory.reset([{ name: 'ana' }, ...people], true);
  findTeachersIn({ settings: {}, profiles: directory.profiles });
  hideDisplayNames([]);
  return directory;
}

const hintFor = (directory, text, user = 'ana') =>
  new Absences({ user, directory, people: directory.people }).sentencesFor(text).map(plain);

test('everybody is told the last day that the absent person chose, in whichever zone that person is', () => {
  for (const offset of ['-10:00', '-08:00', 'Z', '+05:30', '+13:00']) {
    assert.equal(lastDay(seconds(`2027-01-16T00:00${offset}`), NOW), 'Friday', offset);
  }
});

test('a traveller’s own dialog has the day that they chose at home', () => {
  assert.equal(lastDate(seconds('2027-01-16T00:00+01:00'), NOW), '2027-01-15');
});

test('an absence whose last day is over for the reader ends at a time on the reader’s clock', () => {
  const fridayInLosAngeles = seconds('2027-01-16T00:00-08:00');
  assert.equal(lastDay(fridayInLosAngeles, Date.parse('2027-01-15T23:59+13:00')), 'Friday');
  assert.match(lastDay(fridayInLosAngeles, Date.parse('2027-01-16T00:00+13:00')), /^Saturday,? (9|21):00/);
  const setByProgram = seconds('2027-01-15T11:30+13:00');
  assert.match(lastDay(setByProgram, Date.parse('2027-01-15T09:00+13:00')), /^Friday,? 11:30/);
});

test('a weekday names only a day of the coming week, and a distant day has its year', () => {
  assert.deepEqual(['2027-01-13', '2027-01-20', '2028-01-10'].map((day) => lastDay(seconds(day), NOW)),
    ['Tuesday', 'January 19', 'January 9, 2028']);
});

test('the local time follows the zone, and a zone that the browser lacks shows nothing', () => {
  assert.match(localTime('Asia/Kathmandu', NOW), /^(3|15):45/);
  assert.equal(localTime('Mars/Olympus', NOW), '');
});

test('an absence and its note end by the clock, and a blocked person shows nothing', (context) => {
  boardWith(context, { name: 'omar', about: 'Payroll', time_zone: 'UTC', ...AWAY });
  const shown = () => Object.entries(profileTexts('omar')).filter(([, text]) => text).map(([field]) => field);
  assert.deepEqual(shown(), ['away_until', 'away_note', 'time_zone', 'about']);
  hideDisplayNames(['omar']);
  assert.deepEqual(shown(), []);
  hideDisplayNames([]);
  context.mock.timers.setTime(AWAY.away_until * 1000);
  assert.deepEqual(shown(), ['time_zone', 'about']);
});

test('the hint names those whom the text really mentions, except its writer', (context) => {
  const directory = boardWith(context,
    { name: 'oh', display_name: 'Omar Haddad', ...AWAY }, { name: 'os', display_name: 'Omar Silva' });
  const hint = (text, writer) => hintFor(directory, text, writer);
  for (const text of ['@oh?', 'see @omar haddad, @oh']) assert.deepEqual(hint(text), ['Omar Haddad is away until Friday.']);
  for (const text of ['@Omar Silva', '`@oh`', '> @oh', 'a@oh.example', '@all']) assert.deepEqual(hint(text), [], text);
  assert.deepEqual(hint('@oh', 'oh'), []);
});

test('the hint names three people, and counts the others', (context) => {
  const names = ['bia', 'caio', 'davi', 'eva', 'gil'];
  const directory = boardWith(context, ...names.map((name) => ({ name, ...AWAY })));
  const lines = hintFor(directory, names.map((name) => `@${name}`).join(' '));
  assert.deepEqual(lines.slice(2), ['davi is away until Friday.', '2 more people are away.']);
});

test('a partial directory looks up pasted mentions once, without the rest of the draft', async (context) => {
  const directory = boardWith(context);
  directory.isComplete = false;
  const { promise: filled, resolve } = Promise.withResolvers();
  directory.filled = resolve;
  const asked = [];
  context.mock.method(globalThis, 'fetch', async (_, { body }) => {
    asked.push(JSON.parse(body).mentioned_in);
    return Response.json({ status: 'OK', people: [{ name: 'omar', ...AWAY }] });
  });
  const absences = new Absences({ user: 'ana', directory, people: directory.people });
  for (const text of ['Secret\n@om', 'Secret\n@omar']) assert.deepEqual(absences.sentencesFor(text), []);
  context.mock.timers.tick(1000);
  await filled;
  assert.deepEqual(absences.sentencesFor('Secret\n@omar').map(plain), ['omar is away until Friday.']);
  assert.deepEqual(asked, ['@omar']);
});

test('suggestions tell namesakes apart', (context) => {
  const { people } = boardWith(context,
    { name: 'omar1', about: 'Payroll', ...AWAY }, { name: 'omar2', about: 'Sales' }, { name: 'omar3' });
  const { suggestions } = suggest('@om', { people: () => [...people], recent: () => [], mayMentionAll: () => false });
  assert.deepEqual(suggestions.map(({ about }) => about), ['Away · Payroll', 'Sales', undefined]);
});

test('only an invite-only board of the new level has profiles, by default only for a team', () => {
  const has = (settings, isNew = true) =>
    hasProfiles({ supports: () => isNew, settings: { politica: 'convite', finalidade: 'equipe', ...settings } });
  assert.deepEqual([has({}), has({ finalidade: 'escola', perfis: 'ligados' })], [true, true]);
  assert.deepEqual(
    [has({}, false), has({ finalidade: 'escola' }), has({ perfis: 'desligados' }), has({ politica: 'contas', perfis: 'ligados' })],
    [false, false, false, false]);
});

test('the page loads its people again when profiles appear or disappear', () => {
  let listener;
  let reloads = 0;
  const store = { settings: { politica: 'convite', finalidade: 'equipe' }, onChange: (each) => (listener = each) };
  reloadWhenSightChanges(store, () => (reloads += 1));
  listener({ event: 'settings' });
  store.isLoaded = true;
  const counts = [{ nome: 'Acme' }, { finalidade: 'escola' }, { perfis: 'ligados' }, { politica: 'contas' }].map((change) => {
    Object.assign(store.settings, change);
    listener({ event: 'board' });
    return reloads;
  });
  assert.deepEqual(counts, [0, 1, 2, 3]);
});
