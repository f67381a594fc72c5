// When a guest's page loads its people again.

import assert from 'node:assert/strict';
import test from 'node:test';

import { load, newStore } from './page.js';

const { reloadWhenSightChanges } = await load('state/sight');

/** Returns whether each of a channel's events, given by its settings, causes a reload. */
function reloadsAfter(settings, ...events) {
  const store = newStore(9, { settings: { politica: 'convite', finalidade: 'equipe', ...settings } });
  store.upgradeLevel = 27;
  let isReloaded = false;
  reloadWhenSightChanges(store, () => (isReloaded = true));
  return events.map((each) => {
    isReloaded = false;
    store.apply({ event: 'channel', channel: 'Área 1', seq: 9, settings: each });
    return isReloaded;
  });
}

const roles = (...names) => ({ papel: Object.fromEntries(names.map((name) => [name, 'membro'])) });
const GUEST = { visitante: true };

test('a guest reloads when somebody may have left a channel, so that their profile goes too', () => {
  const [two, three] = [roles('ana', 'gil'), roles('ana', 'gil', 'rui')];
  assert.deepEqual(reloadsAfter(GUEST, two, two, three, two), [true, false, false, true]);
  const large = [500, 501, 500].map((size) => ({ ...roles('ana'), total_membros: size }));
  assert.deepEqual(reloadsAfter(GUEST, ...large), [true, false, true]);
});

test('a member needs no reload, and neither does a guest on a board without profiles', () => {
  for (const settings of [{}, { ...GUEST, perfis: 'desligados' }]) {
    assert.deepEqual(reloadsAfter(settings, roles('ana', 'rui'), roles('ana')), [false, false]);
  }
});
