import assert from 'node:assert/strict';
import test from 'node:test';

import { load, newStorage, newStore, post } from './page.js';

const { Store, groupChannels } = await load('state/store', 'features/sidebar/channel-groups');

const HERE = 'Área 1';
const describe = (store, channel, settings) => store.apply({ event: 'channel', channel, seq: 0, settings });
const listed = (store, filter = '', current = undefined, limit = 100) =>
  groupChannels(store, filter, current, limit).active.channels;

/** Returns a store whose user has joined nothing. */
const outsider = (settings) => newStore(0, { settings: { aderidos: [], para_todos: [], ...settings } });

test('the limit never cuts a private, a muted or a joined channel', () => {
  const muted = ['b1', 'b2', 'b3'];
  const store = newStore(0, { settings: { avisos: Object.fromEntries(muted.map((name) => [name, 'nada'])) } });
  for (const name of [...muted, 'y', 'z']) describe(store, name, {});
  describe(store, 'zz', { privado: true });
  assert.deepEqual(listed(store, '', undefined, 3), [HERE, ...muted, 'y', 'z', 'zz']);
  assert.deepEqual(listed(store, '', undefined, 1), [HERE, ...muted, 'zz']);
  assert.equal(groupChannels(store, '', undefined, 1).left, 2);

  const member = outsider();
  for (const name of ['a', 'b']) describe(member, name, { papel: { 'Zé Sá': 'membro' } });
  assert.deepEqual(listed(member, '', undefined, 1), ['a', 'b']);
});

test('a channel that the user is not in is listed while it is open, found, or has something for them', () => {
  const store = outsider({ anuncios: [HERE], avisos: { [HERE]: 'nada' } });
  store.apply({ event: 'post', post: post(1), attention: 0 });
  assert.deepEqual([listed(store), listed(store, 'area'), listed(store, '', `#${HERE}`)], [[], [HERE], [HERE]]);
  store.apply({ event: 'post', post: post(2), attention: 3 });
  assert.deepEqual([listed(store), store.unread.count(`#${HERE}`), store.isMuted(HERE)], [[HERE], 1, false]);
});

test('events say whether the user is in a channel, except in a large one', () => {
  const store = outsider();
  const steps = [
    [{ papel: { 'Zé Sá': 'membro' } }, false],
    [{ papel: {}, total_membros: 60 }, false],
    [{ papel: {} }, true],
    [{ papel: {}, total_membros: 60 }, true],
    [{ papel: {}, para_todos: true }, false],
    [{ papel: { 'Zé Sá': 'membro' }, privado: true }, false],
  ];
  for (const [settings, isOutside] of steps) {
    describe(store, HERE, settings);
    assert.equal(store.isOutside(HERE), isOutside, JSON.stringify(settings));
  }
});

test('a chosen level keeps a channel, and a board without joining keeps all', () => {
  assert.deepEqual([outsider({ avisos: { [HERE]: 'tudo' } }), newStore(0)].map((each) => listed(each)),
    [[HERE], [HERE]]);
});

test('joining has the unread posts counted again, and the offline copy knows of it', () => {
  const [store, offline, events] = [outsider(), new Store('Zé Sá', newStorage()), []];
  describe(store, 'other', {});
  store.onChange(({ event }) => events.push(event));
  store.setSettings({ ...store.settings, aderidos: [HERE] });
  assert.ok(events.includes('recount'));
  offline.restore(structuredClone(store.snapshot([])));
  assert.deepEqual(listed(offline), [HERE]);
});
