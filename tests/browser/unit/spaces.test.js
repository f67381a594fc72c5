import assert from 'node:assert/strict';
import test from 'node:test';

import { load, newStorage, newStore } from './page.js';

const {
  Store, groupChannels, linkChannels, notificationTitle, rememberTab, tabToOpen, tabsOf,
} = await load(
  'features/sidebar/space-summary',
  'state/store', 'features/sidebar/channel-groups', 'model/formatting/channel-links', 'model/names/push-title',
);

const describe = (store, channel, settings) => store.apply({ event: 'channel', channel, settings });

function addSpace(store, espaco, more = {}) {
  const shared = { privado: true, espaco, ...more };
  describe(store, `${espaco}-c`, { ...shared, titulo: 'Conversa' });
  describe(store, `${espaco}-d`, { ...shared, titulo: 'Dúvidas', fios: true });
  describe(store, espaco, { ...shared, titulo: 'Avisos', anuncios: true });
}

function school() {
  const store = newStore(0);
  addSpace(store, '7A');
  addSpace(store, '7B', { titulo_espaco: 'Física' });
  return store;
}

const linkIn = (store, here, text) => linkChannels({ text }, store.labels(here))[0].href;

test('a title means the channel of the same space, even beside a public namesake', () => {
  const store = school();
  assert.equal(linkIn(store, '#Área 1', '#dúvidas'), undefined);
  describe(store, 'faq', { titulo: 'dúvidas' });
  for (const text of ['#dúvidas', '#Dúvidas?', '#DUVIDAS']) assert.equal(linkIn(store, '#7B-c', text), '#7B-d');
  for (const here of ['#Área 1', '@7A']) assert.equal(linkIn(store, here, '#Dúvidas'), '#faq');
});

test('every label that the composer suggests links to its channel', () => {
  const store = school();
  addSpace(store, '7C', { titulo_espaco: 'x'.repeat(64) });
  describe(store, 'faq', { titulo: 'dúvidas' });
  for (const here of ['#Área 1', '#7A', '#7C-d', '@Zé Sá Jr']) {
    const links = store.suggestedLabels('', here).map((label) => linkIn(store, here, `#${label} ok`));
    assert.deepEqual(links, store.namedChannels().map((channel) => `#${encodeURIComponent(channel)}`));
  }
});

test('a channel is shown with its space, also offline, until it is moved out', () => {
  const [store, offline] = [school(), new Store('Zé Sá', newStorage())];
  offline.restore(structuredClone(store.snapshot([])));
  describe(store, '7B-d', { privado: true, titulo: 'Dúvidas' });
  assert.deepEqual([offline.shown('#7B-d'), store.shown('#7B-d')], ['#Dúvidas · Física', '#Dúvidas']);
  const title = notificationTitle('Zé Sá Jr', false, 'Dúvidas', 'Física');
  assert.equal(title.replace(/[\u2068\u2069]/g, ''), 'Zé Sá Jr · #Dúvidas · Física');
});

test('archived spaces and channels are set apart, and displace no active ones', () => {
  const store = school();
  for (const year of ['1', '2', '3']) addSpace(store, year, { arquivado: true });
  describe(store, '7B-c', { privado: true, espaco: '7B', arquivado: true });
  const { active, archived, left } = groupChannels(store, '', '#3-d', 2);
  assert.deepEqual(active.spaces.map(({ channels }) => channels), [['7A', '7A-d', '7A-c'], ['7B', '7B-d']]);
  assert.deepEqual([archived.spaces.map(({ key }) => key), archived.channels, left], [['1', '3'], ['7B-c'], 1]);
});

test('an archived channel keeps its unread mentions and announcements until they are read', () => {
  for (const [kind, expected] of [[{ anuncios: true }, [3, 1]], [{}, [1, 1]]]) {
    const store = newStore(3, { state: { mentions: [2], roots: [2] } });
    describe(store, 'Área 1', { ...kind, arquivado: true });
    const { count, calls } = store.unread.totals();
    assert.deepEqual([count, calls], expected);
    store.unread.see('#Área 1', 3);
    assert.deepEqual(store.unread.totals(), { count: 0, calls: 0 });
  }
});

test('the filter takes words of the space and the channel in any order', () => {
  const { active, count } = groupChannels(school(), 'fisica duv', undefined, 10);
  assert.deepEqual([active.spaces, active.channels, count], [[], ['7B-d'], 1]);
});

test('a channel that was archived alone has a tab only while it is open', () => {
  const store = school();
  describe(store, '7B-c', { privado: true, espaco: '7B', arquivado: true });
  assert.deepEqual(tabsOf(store, '7B', '#7B'), ['7B', '7B-d']);
  assert.deepEqual(tabsOf(store, '7B', '#7B-c'), ['7B', '7B-d', '7B-c']);
});

test('a row counts announcements and mentions once, and opens announcements before the last tab', () => {
  const [store, tabs] = [school(), ['#7A', '#7A-d', '#7A-c']];
  const row = () => [store.unread.badge().count, tabToOpen(store, tabs)];
  assert.deepEqual(row(), [0, '#7A']);
  rememberTab(store, '#7A-d');
  for (const [channel, seq, attention] of [['7A', 1, 2], ['7A', 2, 3], ['7A-c', 1, 0], ['7A-c', 2, 3]]) {
    store.apply({ event: 'post', post: { channel, seq, clock: seq, user: 'Zé Sá Jr' }, attention });
  }
  assert.deepEqual(row(), [3, '#7A']);
  store.unread.see('#7A', 2);
  assert.deepEqual(row(), [1, '#7A-d']);
  assert.equal(tabToOpen(store, ['#7A', '#7A-c']), '#7A');
});

test('the badge counts announcements anywhere and reports, but no posts of an archived space', () => {
  const store = school();
  store.settings.denuncias = 1;
  describe(store, 'escola', { anuncios: true });
  for (const [channel, attention] of [['escola', 2], ['7A', 2], ['7A-c', 3]]) {
    store.apply({ event: 'post', post: { channel, seq: 1, clock: 1, user: 'Zé Sá Jr' }, attention });
  }
  assert.equal(store.unread.badge().count, 4);
  for (const channel of ['7A', '7A-c']) store.archived.add(channel);
  assert.deepEqual(store.unread.badge('#escola'), { count: 1, hasUnread: false, hasProminent: false });
});

test('the badge counts only the mentions of an announcement channel that is set to mentions', () => {
  const store = school();
  describe(store, 'builds', { anuncios: true });
  store.levels.set('builds', 'mencoes');
  for (const [seq, attention] of [[1, 0], [2, 0], [3, 3]]) {
    store.apply({ event: 'post', post: { channel: 'builds', seq, clock: seq, user: 'Zé Sá Jr' }, attention });
  }
  assert.equal(store.unread.badge().count, 1);
});
