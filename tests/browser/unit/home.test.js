import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate as settled } from 'node:timers/promises';

import { load, newStore, post, reply } from './page.js';

const { HomeState, MUTED } = await load('state/home/home', 'model/levels');

const summary = (waiting, last = 0) =>
  ({ replies: last && 1, last, answered: last > 0, waiting_since: waiting });
const SETTINGS = { fios: true, espaco: 'geral', papel: { ana: 'dono' } };
const posted = (each, more) => ({ event: 'post', post: each, attention: 0, ...more });
const edited = (each, more) => posted(each, { event: 'edit', ...more });

/** Loads ana's Home. Question 1 is answered by post 2, and question 3 waits. */
async function openHome(t, { hasLevel22 = true, waiting = 1, duringRequest = [], unsent = [] } = {}) {
  const store = newStore(3, { settings: { fios: ['geral'], fios_moderados: ['geral'] } });
  Object.assign(store, { hasLevel22 }).spaces.set('geral', 'geral');
  const asked = [];
  t.mock.method(globalThis, 'fetch', async (url) => {
    asked.push(url.match(/api\/(\w+)/)[1]);
    store.applyAll(duringRequest.splice(0));
    const answer = {
      status: 'OK', messages: [], mine: [], announcements: [],
      waiting: [{ post: post(3), summary: summary(3), since: 0 }],
      channels: [{ name: 'geral', moderators: ['ana'], staff: true, waiting, more: false }],
    };
    return { ok: true, json: async () => answer };
  });
  const home = Object.assign(new HomeState(store, () => unsent), { isOpen: true });
  store.signal({ event: 'loaded' });
  await settled();
  return { store, home, asked };
}

const queue = (home) => home.spaces.waiting.map((row) => row.post.seq);

const CASES = [
  ['a question', posted(post(4)), [3, 4]],
  ["the staff's thread", posted(post(4, { user: 'ana' })), [3]],
  ['an answer', posted(reply(4, 3, { user: 'ana' })), []],
  ["a classmate's reply", posted(reply(4, 3, { user: 'caio' })), [3]],
  ['a follow-up', posted(reply(4, 1), { question: post(1), summary: summary(4, 4) }), [3, 1]],
  ['reopening', edited(post(1), { summary: summary(1, 2) }), [3, 1]],
  ['resolving', edited(post(3, { resolved: true })), []],
  ['a deletion', edited(post(3, { deleted: true })), []],
  ['expiry', { event: 'channel', channel: 'geral', settings: SETTINGS, apagado_ate: 3 }, []],
  ['a follow-up on a busy board', posted(reply(4, 1), { outdated: true }), [3], ['home']],
  ['a deleted answer', edited(reply(2, 1, { deleted: true }), { summary: summary(1) }), [3], ['home']],
  ['lost events', { event: 'stale', channel: 'geral', seq: 9 }, [3], ['home']],
];

for (const [name, event, expected, atNavigation = []] of CASES) {
  test(`the queue follows ${name} without a request`, async (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const { store, home, asked } = await openHome(t);
    asked.length = 0;
    store.applyAll([event, event]);
    t.mock.timers.tick(60_000);
    await settled();
    assert.deepEqual([queue(home), asked], [expected, []]);
    home.navigated(false);
    await settled();
    assert.deepEqual(asked, atNavigation);
    assert.deepEqual(queue((await openHome(t, { duringRequest: [event] })).home), expected);
  });
}

test("a classmate's arrival causes no request from a pupil's page", async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const { store, asked } = await openHome(t);
  delete store.settings.fios_moderados; // the board omits an empty list
  store.signal({ event: 'loaded' });
  await settled();
  asked.length = 0;
  store.apply({ event: 'channel', channel: 'geral', settings: { ...SETTINGS, papel: { caio: 'membro' } } });
  t.mock.timers.tick(60_000);
  await settled();
  assert.deepEqual(asked, []);
});

test('questions beyond the listed ones are counted', async (t) => {
  const { store, home } = await openHome(t, { waiting: 250 });
  store.apply(posted(reply(4, 3, { user: 'ana' })));
  assert.equal(home.spaces.countWaiting('geral').count, 249);
});

test('a held level has mentions, and no queue', async (t) => {
  const { store, home, asked } = await openHome(t, { hasLevel22: false });
  store.applyAll([4, 5].map((seq) => posted(reply(seq, 1), { attention: 1, quoted: post(1) })));
  assert.deepEqual([asked, home.spaces.hasQueue('geral')], [['mentions'], false]);
  assert.deepEqual(home.mentions.threads.map((row) => [row.post.seq, row.root.seq, row.count]), [[4, 1, 2]]);
});

test('the offline copy gets no post that may have been deleted', async (t) => {
  const { store, home } = await openHome(t);
  assert.equal(home.snapshot().spaces.length, 1);
  store.apply({ event: 'stale', channel: 'geral', seq: 3 });
  assert.deepEqual(home.snapshot().spaces, []);
});

test('the offline copy omits the questions that Home does not list', async (t) => {
  const { store, home } = await openHome(t);
  store.applyAll([posted(post(4)), posted(reply(5, 4, { user: 'ana' }))]);
  assert.deepEqual(home.snapshot().spaces.map((row) => row.post.seq), [3]);
});

test('a member who returns sees no post that may have been deleted meanwhile', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const { store, home } = await openHome(t);
  store.apply(posted(post(4), { attention: 1 }));
  store.setSettings({ canais: {}, privados: ['geral'] });
  store.apply({ event: 'channel', channel: 'geral', seq: 4, settings: SETTINGS });
  assert.deepEqual([queue(home), home.mentions.threads], [[], []]);
});

test("a reply's row does not quote a blocked author", async (t) => {
  const { store, home } = await openHome(t);
  store.setBlocks({ autores_bloqueados: ['bia'] });
  store.apply(posted(reply(4, 1, { user: 'caio' }), { attention: 1, quoted: post(1) }));
  assert.deepEqual(home.mentions.threads.map((row) => [row.post.seq, row.root]), [[4, undefined]]);
});

test('offline, the queue follows the outbox, and the copy keeps the question', async (t) => {
  const unsent = [];
  const { store, home } = await openHome(t, { unsent });
  store.isOffline = true;
  const change = (operation, fields = {}) => ({ operation, target: { channel: 'geral', seq: 3 }, fields });
  for (const [entry, expected] of [
    [{ to: '#outro', chain: 3 }, [3]],
    [{ to: '#geral', chain: 3 }, []],
    [change('keep_waiting'), [3]],
    [change('react'), [3]],
    [change('resolve'), []],
    [change('resolve', { remove: true }), [3]],
  ]) {
    unsent.push(entry);
    assert.deepEqual([queue(home), home.snapshot().spaces.length], [expected, 1]);
  }
});

test("offline, a reply's row opens its question", async (t) => {
  const { home } = await openHome(t);
  home.mentions.rows.put({ post: reply(4, 3), isListed: true });
  assert.deepEqual(home.standIns('#geral', 4).map(({ seq }) => seq), [3, 4]);
});

test('outside spaces, only an announcement channel that is not muted needs a request', async (t) => {
  const { store, asked } = await openHome(t);
  store.spaces.clear();
  const [anuncios, avisos] = [['geral'], { geral: MUTED }];
  for (const [settings, asks] of [[{}, false], [{ anuncios }, true], [{ anuncios, avisos }, false]]) {
    asked.length = 0;
    store.setSettings({ canais: {}, ...settings });
    store.signal({ event: 'loaded' });
    await settled();
    assert.equal(asked.includes('home'), asks);
  }
});
