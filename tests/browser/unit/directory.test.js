import assert from 'node:assert/strict';
import test, { mock } from 'node:test';

import { load, newStore, post } from './page.js';

const { NameLookup, PeopleSearch, displayName, loadNames, lookUpNamesWith, readClassList, withMention } =
  await load(
    'model/formatting/mention', 'model/names/directory', 'state/people-requests', 'state/people-search',
  );

const { excerpt, withChannelEvent } = await load('model/formatting/plain', 'model/channel-settings');

// Debouncing takes no time. No timeout starts, since Node would wait for it before exiting.
mock.method(globalThis, 'setTimeout', (resume, duration = 0) => duration < 500 && setImmediate(resume));

const OLD_SERVER = { erro: 'operacao_desconhecida' };
const person = (name, shown = name.toUpperCase()) => ({ name, display_name: shown });

/** Returns a store that has only ana of a large board, and the fields of its requests. */
function largeBoard(answer) {
  const [store, requests] = [newStore(0), []];
  store.setPeople([person('ana')], false);
  lookUpNamesWith(new NameLookup(store));
  globalThis.fetch = async (url, { body }) => {
    requests.push(body ? JSON.parse(body) : Object.fromEntries(new URLSearchParams(url.split('?')[1])));
    const reply = answer(requests.at(-1), store);
    return new Response(JSON.stringify({ status: 'OK', ...reply }), { status: reply.erro ? 400 : 200 });
  };
  return { store, requests };
}

test('unknown names share one lookup, and only its reply makes a name absent', async () => {
  const { store, requests } = largeBoard(() => ({ people: [person('bia')] }));
  assert.deepEqual(['ana', 'bia', 'hook'].map(displayName), ['ANA', 'bia', 'hook']);
  assert.ok(store.mayExist('@hook'));
  await loadNames(['bia']);
  await loadNames(['bia', 'hook']);
  assert.deepEqual([displayName('bia'), store.mayExist('@hook')], ['BIA', false]);
  assert.deepEqual(requests.map(({ names }) => names), [['bia', 'hook']]);
});

test('misses and profiles expire, and drawing them makes no request', async (t) => {
  t.mock.timers.enable({ apis: ['Date'] });
  let people = [];
  const { store, requests } = largeBoard(() => ({ people }));
  await loadNames(['bia']);
  people = [person('ana', 'Ana Reis'), person('bia')];
  t.mock.timers.tick(3_600_000);
  assert.deepEqual(['ana', 'bia'].map(displayName), ['ANA', 'bia']);
  await new Promise((resolve) => setTimeout(resolve));
  assert.equal(requests.length, 1);
  loadNames(['ana', 'bia']);
  await new Promise((resolve) => store.onChange(resolve));
  assert.deepEqual(['ana', 'bia'].map(displayName), ['Ana Reis', 'BIA']);
});

test("an excerpt hides a reply's mention of somebody who is not cached", () => {
  largeBoard(() => ({ people: [] }));
  const reply = post(2, { responde: 1, message: '@caio @ana viu?', mencao_resposta: '@caio ' });
  assert.equal(excerpt(reply, 100), '@ana viu?');
});

test("a large channel's event keeps the user's own role, and the other members while they are listed", () => {
  const before = { papel: { ana: 'membro', bia: 'membro', caio: 'dono' } };
  const event = { papel: { dora: 'dono' }, total_membros: 400 };
  const after = (listsAll) => withChannelEvent(before, event, { user: 'ana', listsAll });
  assert.deepEqual(after(false).papel, { ana: 'membro', dora: 'dono' });
  assert.deepEqual(after(true).papel, { ana: 'membro', bia: 'membro', dora: 'dono' });
  assert.equal(withChannelEvent(after(false), before, { user: 'ana' }).total_membros, undefined);
});

test('a reply does not undo a rename or an erasure that overtook it', async () => {
  const { store } = largeBoard((_, during) => {
    during.apply({ event: 'people', people: [person('bia', 'Beatriz')] });
    during.apply({ event: 'erased', fingerprints: [0xe40c292c] }); // FNV-1a of 'a'
    return { people: [person('bia'), person('a')] };
  });
  await loadNames(['bia', 'a']);
  assert.deepEqual([displayName('bia'), store.mayExist('@a')], ['Beatriz', false]);
});

test("a stranger's change is dropped, and a live post needs no lookup", async () => {
  const { store, requests } = largeBoard(() => ({ people: [] }));
  const signals = [];
  store.onChange(({ event }) => signals.push(event));
  store.apply({ event: 'people', people: [person('caio')] });
  assert.deepEqual([signals, store.people.has('caio')], [[], false]);
  store.apply({ event: 'post', post: post(1), people: [person('bia')] });
  store.apply({ event: 'post', post: post(2, { user: 'hook', bot: true }), people: [] });
  await loadNames(['bia', 'hook']);
  assert.deepEqual([displayName('bia'), requests], ['BIA', []]);
});

test('the directory becomes partial when the board outgrows it', () => {
  const store = newStore(0);
  store.setPeople(Array.from({ length: 300 }, (_, n) => person(`u${n}`)), true);
  assert.equal(store.mayExist('@caio'), false);
  store.apply({ event: 'people', people: [person('bia')] });
  assert.equal(store.mayExist('@caio'), true);
});

test("a reply's mention can't merge into an unknown person's name", () => {
  largeBoard(() => ({ people: [] }));
  assert.equal(withMention('Souza disse', post(1), 'ana'), '@bia\nSouza disse');
});

test('a search stops asking once it has all matches', async () => {
  const { store, requests } = largeBoard(({ matching }) => ({ people: [person('bia')], more: !matching[1] }));
  const search = new PeopleSearch(store, 1, () => {});
  for (const typed of ['b', 'bi', 'bia', 'bia oi', 'c']) {
    search.update(typed);
    await search.pending;
  }
  assert.deepEqual(requests.map(({ matching }) => matching), ['b', 'bi', 'c']);
});

test('a search asks again if the directory is reloaded during or after its request', async () => {
  const reload = () => store.setPeople([person('ana')], false);
  const { store, requests } = largeBoard(() => {
    if (requests.length === 1) reload();
    return { people: [person('bia')] };
  });
  const search = new PeopleSearch(store, 1, () => {});
  for (const typed of ['bi', 'bi', 'bia']) {
    search.update(typed);
    await search.pending;
    assert.ok(store.people.has('bia'), typed);
    reload();
  }
});

test('servers of the previous release look up exact names, and refuse a list', async () => {
  const { store } = largeBoard(({ which }) => (which ? { people: [person(which)] } : OLD_SERVER));
  await loadNames(['bia']);
  assert.equal(displayName('bia'), 'BIA');
  assert.deepEqual((await readClassList(store, 'bia')).entries, [{ entry: 'bia', users: ['bia'] }]);
  await assert.rejects(readClassList(store, 'ana\nbia'), { code: OLD_SERVER.erro });
});
