// The posts that links lead to: where they may be shown, and when they are dropped.

import assert from 'node:assert/strict';
import test from 'node:test';

import { REFUSED, UNAVAILABLE, fakeBoard } from './board.js';
import { load, message, newStore, post } from './page.js';

const { LinkedPosts, address } = await load('state/linked-posts', 'basics/address');

const [PUBLIC, PRIVATE, GROUP, OTHER, NOTES] = ['#Área 1', '#board', '#group', '@Zé Sá Jr', '@Zé Sá'];
const FIFTH = { name: PUBLIC, post: 5 };
const always = () => true;

function linkedPosts() {
  const store = newStore(9, { settings: { privados: ['board'], grupos: { group: ['Zé Sá', 'Zé Sá Jr'] } } });
  store.setChannels({ channels: ['Área 1', 'board', 'group'], seqs: [9, 9, 9] });
  store.setPeople([{ name: 'Zé Sá' }, { name: 'Zé Sá Jr' }, { name: 'eva' }], true);
  const posts = new LinkedPosts(store);
  store.onChange((change) => posts.follow(change));
  return { store, posts };
}

async function withFifth(t) {
  const board = fakeBoard(t, { history: { messages: [post(5)] } });
  const { store, posts } = linkedPosts();
  await posts.read(FIFTH, always);
  assert.equal(posts.get(FIFTH).seq, 5);
  return { board, store, posts };
}

test('a private post shows only in its own conversation and in the notes', () => {
  const { posts } = linkedPosts();
  const places = [PUBLIC, PRIVATE, GROUP, OTHER, '@eva', NOTES];
  const showing = (name) => places.filter((here) => posts.targetOf(`${address(name)}/5`, here)?.name === name);
  assert.deepEqual(showing(PUBLIC), places);
  for (const name of [PRIVATE, GROUP, OTHER]) assert.deepEqual(showing(name), [name, NOTES]);
  assert.deepEqual(showing(NOTES), [NOTES]);
  assert.deepEqual(showing('#unreadable'), []);
  assert.equal(posts.targetOf(address(PUBLIC), PUBLIC), null);
});

test('the other person’s link to a private message is read in their conversation, by its clock', async (t) => {
  const board = fakeBoard(t, { history: { messages: [{ ...message(2), clock: 70 }] } });
  const { posts } = linkedPosts();
  const target = posts.targetOf(`${address(NOTES)}/70`, OTHER);
  await posts.read(target, always);
  assert.deepEqual(board.take(), [{ operation: 'history', with: 'Zé Sá Jr', since: '69', limit: '1' }]);
  assert.equal(posts.get(target).seq, 2);
});

test('a refused, missing or deleted post shows nothing, and is not read again', async (t) => {
  const board = fakeBoard(t);
  const pages = [[], [post(6)], [post(5, { deleted: true })]].map((messages) => ({ messages }));
  for (const answer of [REFUSED, ...pages]) {
    const { posts } = linkedPosts();
    board.answers.history = answer;
    for (let times = 0; times < 2; times += 1) await posts.read(FIFTH, always);
    assert.deepEqual([posts.get(FIFTH), board.take().length], [undefined, 1]);
  }
});

test('a read that was given up during an outage is made again', async (t) => {
  const board = fakeBoard(t, { history: UNAVAILABLE });
  const { posts } = linkedPosts();
  let isWanted = true;
  const reading = posts.read(FIFTH, () => isWanted);
  await board.pass();
  isWanted = false;
  await Promise.all([reading, board.pass(2)]);
  assert.ok(posts.needsRead(FIFTH));
});

test('an edit or a deletion needs no request, and wins over a reply that is on its way', async (t) => {
  const { store, posts } = await withFifth(t);
  store.apply({ event: 'edit', post: post(5, { message: 'corrected' }) });
  assert.equal(posts.get(FIFTH).message, 'corrected');
  store.signal({ event: 'loaded' });
  const reading = posts.read(FIFTH, always);
  store.apply({ event: 'edit', post: post(5, { deleted: true }) });
  await reading;
  assert.deepEqual([posts.get(FIFTH), posts.needsRead(FIFTH)], [undefined, false]);
});

test('only the beginning of a long post is kept, whether it was read or edited', async (t) => {
  const long = post(5, { message: '**a** '.repeat(10_000) });
  fakeBoard(t, { history: { messages: [long] } });
  const { store, posts } = linkedPosts();
  for (const arrive of [() => posts.read(FIFTH, always), () => store.apply({ event: 'edit', post: long })]) {
    await arrive();
    const { message: kept } = posts.get(FIFTH);
    assert.ok(long.message.startsWith(kept) && kept.length > 400 && kept.length < 4000);
  }
});

test('a private message ends with the operator’s period, although no event says so', async (t) => {
  fakeBoard(t, { history: { messages: [message(2)] } });
  const { store, posts } = linkedPosts();
  const target = { name: OTHER, post: 2 };
  await posts.read(target, always);
  assert.equal(posts.get(target).seq, 2);
  t.mock.method(Date, 'now', () => 31 * 86_400_000);
  store.apply({ event: 'board', settings: { prazo_privadas: 30 } });
  assert.equal(posts.get(target), undefined);
});

const channel = { event: 'channel', channel: 'Área 1', seq: 9, settings: {} };
const fingerprint = [...Buffer.from('Zé Sá Jr')]
  .reduce((digest, byte) => Math.imul(digest ^ byte, 0x01000193), 0x811c9dc5) >>> 0;

for (const [name, isDropped, change] of [
  ['expiry', true, (store) => store.apply({ ...channel, apagado_ate: 5 })],
  ['a bulk deletion', true, (store) => store.apply({ ...channel, em_massa: [4, 6] })],
  ['lost access', true, (store) => store.apply({ ...channel, settings: undefined })],
  ['a guest’s lost channel', true, (store) => store.setSettings({ visitante: true, canais: {} })],
  ['the author’s erasure', true, (store) => store.apply({ event: 'erased', fingerprints: [fingerprint] })],
  ['missed events', true, (store) => store.signal({ event: 'reloaded', streams: ['Área 1'] })],
  ['a sweep under a period', true, (store, t) => {
    store.setSettings({ prazo_canais: 30, prazo_canais_desde: 1 });
    t.mock.timers.setTime(31 * 86_400_000);
    store.signal({ event: 'reloaded', streams: [] });
  }],
  ['another channel’s missed events', false, (store) => store.signal({ event: 'reloaded', streams: ['board'] })],
  ['another erasure', false, (store) => store.apply({ event: 'erased', fingerprints: [1] })],
  ['the end of other posts', false, (store) => store.apply({ ...channel, apagado_ate: 4, em_massa: [6, 7] })],
]) {
  test(`after ${name}, a linked post ${isDropped ? 'is dropped' : 'stays'}`, async (t) => {
    const { store, posts } = await withFifth(t);
    change(store, t);
    assert.equal(posts.get(FIFTH)?.seq, isDropped ? undefined : 5);
  });
}
