import assert from 'node:assert/strict';
import test, { mock } from 'node:test';

import { REFUSED, UNAVAILABLE } from './board.js';
import { load, newStore, post } from './page.js';

const { NameLookup, PeopleSearch, displayName, loadNames, lookUpNamesWith, readClassList, withMention } =
  await load(
    'model/formatting/mention', 'model/names/directory', 'state/people-requests', 'state/people-search',
  );

const { excerpt, withChannelEvent } = await load('model/formatting/plain', 'model/channel-settings');

// Debouncing takes no time. No timeout starts, since Node would wait for it before exiting.
mock.method(globalThis, 'setTimeout', (resume, duration = 0) => duration < 500 && setImmediate(resume));

const person = (name, shown = name.toUpperCase()) => ({ name, display_name: shown });

/** Returns a store that has only Zé Sá of a large board, and the fields of its requests. */
function largeBoard(answer) {
  const [store, requests] = [newStore(0), []];
  store.setPeople([person('Zé Sá')], false);
  lookUpNamesWith(new NameLookup(store));
  globalThis.fetch = async (url, { body }) => {
    requests.push(body ? JSON.parse(body) : Object.fromEntries(new URLSearchParams(url.split('?')[1])));
    const reply = answer(requests.at(-1), store);
    return new Response(JSON.stringify({ status: 'OK', ...reply }), { status: reply.erro ? 400 : 200 });
  };
  return { store, requests };
}

test('unknown names share one lookup, and only its reply makes a name absent', async () => {
  const { store, requests } = largeBoard(() => ({ people: [person('Zé Sá Jr')] }));
  assert.deepEqual(['Zé Sá', 'Zé Sá Jr', 'hook'].map(displayName), ['ZÉ SÁ', 'Zé Sá Jr', 'hook']);
  assert.ok(store.mayExist('@hook'));
  await loadNames(['Zé Sá Jr']);
  await loadNames(['Zé Sá Jr', 'hook']);
  assert.deepEqual([displayName('Zé Sá Jr'), store.mayExist('@hook')], ['ZÉ SÁ JR', false]);
  assert.deepEqual(requests.map(({ names }) => names), [['Zé Sá Jr', 'hook']]);
});

test('misses and profiles expire, and drawing them makes no request', async (t) => {
  t.mock.timers.enable({ apis: ['Date'] });
  let people = [];
  const { store, requests } = largeBoard(() => ({ people }));
  await loadNames(['Zé Sá Jr']);
  people = [person('Zé Sá', 'Ana Reis'), person('Zé Sá Jr')];
  t.mock.timers.tick(3_600_000);
  assert.deepEqual(['Zé Sá', 'Zé Sá Jr'].map(displayName), ['ZÉ SÁ', 'Zé Sá Jr']);
  await new Promise((resolve) => setTimeout(resolve));
  assert.equal(requests.length, 1);
  loadNames(['Zé Sá', 'Zé Sá Jr']);
  await new Promise((resolve) => store.onChange(resolve));
  assert.deepEqual(['Zé Sá', 'Zé Sá Jr'].map(displayName), ['Ana Reis', 'ZÉ SÁ JR']);
});

test("an excerpt hides a reply's mention of somebody who is not cached", () => {
  largeBoard(() => ({ people: [] }));
  const reply = post(2, { responde: 1, message: '@Caíque @Zé Sá viu?', mencao_resposta: '@Caíque ' });
  assert.equal(excerpt(reply, 100), '@Zé Sá viu?');
});

test("a large channel's event keeps the user's own role, and the other members while they are listed", () => {
  const before = { papel: { 'Zé Sá': 'membro', 'Zé Sá Jr': 'membro', 'Caíque': 'dono' } };
  const event = { papel: { dora: 'dono' }, total_membros: 400 };
  const after = (listsAll) => withChannelEvent(before, event, { user: 'Zé Sá', listsAll });
  assert.deepEqual(after(false).papel, { 'Zé Sá': 'membro', dora: 'dono' });
  assert.deepEqual(after(true).papel, { 'Zé Sá': 'membro', 'Zé Sá Jr': 'membro', dora: 'dono' });
  assert.equal(withChannelEvent(after(false), before, { user: 'Zé Sá' }).total_membros, undefined);
  assert.deepEqual(withChannelEvent(before, event, { listsAll: true }).total_membros, 400);
  assert.deepEqual(withChannelEvent(before, { papel: event.papel }, { listsAll: true }).papel, event.papel);
  assert.deepEqual(withChannelEvent(before, { titulo: 'New' }, {}), { ...before, titulo: 'New' });
});

test('a reply does not undo a rename or an erasure that overtook it', async () => {
  const { store } = largeBoard((_, during) => {
    during.apply({ event: 'people', people: [person('Zé Sá Jr', 'Beatriz')] });
    during.apply({ event: 'erased', fingerprints: [0xe40c292c] }); // FNV-1a of 'a'
    return { people: [person('Zé Sá Jr'), person('a')] };
  });
  await loadNames(['Zé Sá Jr', 'a']);
  assert.deepEqual([displayName('Zé Sá Jr'), store.mayExist('@a')], ['Beatriz', false]);
});

test("a stranger's change is dropped, and a live post needs no lookup", async () => {
  const { store, requests } = largeBoard(() => ({ people: [] }));
  const signals = [];
  store.onChange(({ event }) => signals.push(event));
  store.apply({ event: 'people', people: [person('Caíque')] });
  assert.deepEqual([signals, store.people.has('Caíque')], [[], false]);
  store.apply({ event: 'post', post: post(1), people: [person('Zé Sá Jr')] });
  store.apply({ event: 'post', post: post(2, { user: 'hook', bot: true }), people: [] });
  await loadNames(['Zé Sá Jr', 'hook']);
  assert.deepEqual([displayName('Zé Sá Jr'), requests], ['ZÉ SÁ JR', []]);
});

test('the directory becomes partial when the board outgrows it', () => {
  const store = newStore(0);
  store.setPeople(Array.from({ length: 300 }, (_, n) => person(`u${n}`)), true);
  assert.equal(store.mayExist('@Caíque'), false);
  store.apply({ event: 'people', people: [person('Zé Sá Jr')] });
  assert.equal(store.mayExist('@Caíque'), true);
});

test("a reply's mention can't merge into an unknown person's name", () => {
  largeBoard(() => ({ people: [] }));
  assert.equal(withMention('Souza disse', post(1), 'Zé Sá'), '@Zé Sá Jr\nSouza disse');
});

test('a search stops asking once it has all matches', async () => {
  const { store, requests } = largeBoard(({ matching }) => ({ people: [person('Zé Sá Jr')], more: !matching[1] }));
  const search = new PeopleSearch(store, 1, () => {});
  for (const typed of ['Z', 'Zé', 'Zé Sá Jr', 'Zé Sá Jr oi', 'c']) {
    search.update(typed);
    await search.pending;
  }
  assert.deepEqual(requests.map(({ matching }) => matching), ['Z', 'Zé', 'c']);
});

test('a search asks again if the directory is reloaded during or after its request', async () => {
  const reload = () => store.setPeople([person('Zé Sá')], false);
  const { store, requests } = largeBoard(() => {
    if (requests.length === 1) reload();
    return { people: [person('Zé Sá Jr')] };
  });
  const search = new PeopleSearch(store, 1, () => {});
  for (const typed of ['Zé', 'Zé', 'Zé Sá Jr']) {
    search.update(typed);
    await search.pending;
    assert.ok(store.people.has('Zé Sá Jr'), typed);
    reload();
  }
});

test('a search tells why matches may be missing', async () => {
  const found = { people: [person('Caíque')] };
  for (const [typed, answer, gap] of [
    ['ca', found, null],
    ['ca', { ...found, more: true }, 'typeMore'],
    ['.', found, 'typeMore'], // a longer text may match others
    ['ca', REFUSED, 'noSearch'],
    ['ca', UNAVAILABLE, 'noSearch'],
  ]) {
    const { store } = largeBoard(() => answer);
    const answered = mock.fn();
    const search = new PeopleSearch(store, 5, answered);
    search.update(typed);
    assert.equal(search.gap, 'searching');
    await search.pending;
    const names = [REFUSED, UNAVAILABLE].includes(answer) ? [] : ['Caíque'];
    assert.deepEqual([search.gap, search.found, search.pending, answered.mock.callCount()], [gap, names, null, 1]);
    search.update(null);
    assert.deepEqual([search.gap, search.found], [null, []]);
  }
});

test('a search that ends before or during its request shows nothing', async () => {
  for (const endsEarly of [true, false]) {
    const { store, requests } = largeBoard(() => search.update(null) ?? { people: [person('Caíque')] });
    const search = new PeopleSearch(store, 5, assert.fail);
    search.update('ca');
    const { pending } = search;
    if (endsEarly) search.update(null);
    await pending;
    assert.deepEqual([search.found, requests.length], [[], endsEarly ? 0 : 1]);
  }
});

test('a search asks once for quick typing, and on a small board only under the contact rule', async () => {
  for (const [isSmall, settings, expected] of [
    [false, {}, [{}]],
    [true, {}, []],
    [true, { contato: 'turmas', convida: true }, []],
    [true, { contato: 'turmas', administrador: true }, []],
    [true, { contato: 'turmas' }, [{ reachable: true }]],
  ]) {
    const { store, requests } = largeBoard(() => ({ people: [], more: true }));
    store.setPeople([], isSmall);
    store.setSettings(settings);
    const search = new PeopleSearch(store, 5, () => {}, true);
    for (const typed of ['c', 'ca']) search.update(typed, 'Área 1');
    await search.pending;
    search.update('ca', 'Área 1');
    await search.pending;
    const fields = { user: 'Zé Sá', matching: 'ca', channel: 'Área 1', limit: 5 };
    assert.deepEqual(requests, expected.map((more) => ({ ...fields, ...more })));
  }
});

test('while no list can be read, a single cached user name still counts', async () => {
  const { store } = largeBoard(({ names }) => (names ? { people: names.map((name) => person(name)) } : REFUSED));
  await loadNames(['Zé Sá Jr', 'Caíque', 'Eva']);
  assert.equal(displayName('Zé Sá Jr'), 'ZÉ SÁ JR');
  assert.deepEqual((await readClassList(store, ' Caíque\n')).entries, [{ entry: 'Caíque', users: ['Caíque'] }]);
  store.directory.put([{ name: 'Eva', removed: true }]);
  for (const text of ['Zé Sá\nCaíque', 'Eva', 'Unknown']) {
    await assert.rejects(readClassList(store, text), { code: REFUSED.erro }, text);
  }
});
