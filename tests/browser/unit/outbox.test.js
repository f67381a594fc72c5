import assert from 'node:assert/strict';
import test from 'node:test';

import './navigator.js';

Object.assign(globalThis, { window: {}, location: new URL('http://board/'), document: { cookie: '' } });
const page = '../../../bulletin/roles/web/page/';
const [{ Outbox }, { write }, { local }, { Store }, { Loader }] = await Promise.all(
  ['state/writing/outbox.js', 'api/ask.js', 'basics/storage.js', 'state/store.js', 'state/loader.js'].map(
    (name) => import(page + name),
  ),
);

/** Returns an outbox on a board that answers some operations with 401, and the texts that it has sent and given up. */
function open(t, user, ...unauthorized) {
  t.mock.method(globalThis, 'setTimeout', () => 0);
  t.mock.method(globalThis, 'fetch', async (url) =>
    (unauthorized.includes(url.replace('api/', '')) ? Response.json({ erro: 'nao_autorizado' }, { status: 401 }) : Response.json({ status: 'OK' })));
  const [sent, refused] = [[], []];
  const outbox = new Outbox(user, { send: () => write('publish', {}), sent: ({ text }) => sent.push(text), refused: ({ text }) => refused.push(text) });
  return { outbox, sent, refused };
}

test('entries wait for the next login', async (t) => {
  const before = open(t, 'ana', 'publish', 'login');
  for (const text of ['one', 'two']) before.outbox.add({ text });
  await before.outbox.flush();
  const after = open(t, 'ana');
  await after.outbox.flush();
  assert.deepEqual([before.refused, after.sent], [[], ['one', 'two']]);
});

test('a 401 is final while the login is valid', async (t) => {
  const { outbox, refused } = open(t, 'bia', 'publish');
  outbox.add({ text: 'one' });
  await outbox.flush();
  assert.deepEqual(refused, ['one']);
});

test('the posts of an earlier version are sent, and its tabs see no entries', async (t) => {
  local.set('waiting/caio/1:1', JSON.stringify({ id: '1:1', time: 1, text: 'old' }));
  const { outbox, sent } = open(t, 'caio');
  outbox.add({ text: 'new' });
  assert.deepEqual(local.keys('waiting/'), []);
  await outbox.flush();
  assert.deepEqual(sent, ['old', 'new']);
});

test('a page keeps naming its own board after that was replaced, except for a login', async (t) => {
  open(t, 'dora');
  const [store, replaced] = [new Store('dora'), t.mock.fn()];
  local.set('board-of-read/dora', 'a');
  await new Loader(store, replaced).follower.receive({ since: 'b:1', cursor: 'b:1', events: [] });
  for (const operation of ['set', 'login']) await write(operation, {});
  assert.equal(replaced.mock.callCount(), 1);
  assert.deepEqual(fetch.mock.calls.map((call) => call.arguments[1].headers['Bulletin-Board']), ['a', undefined]);
});

test('a tab that reconnects leaves a post to the tab that holds its unstored file', async (t) => {
  t.mock.method(console, 'warn', () => {});
  const [first, second] = [open(t, 'eva'), open(t, 'eva')];
  let finish;
  const done = new Promise((resolve) => (finish = resolve));
  first.outbox.uploads.all.set('key', { content: new Blob(['x']), done });
  first.outbox.add({ to: '#geral', text: 'foto', files: [{ id: '' }], uploads: ['key'] });
  await second.outbox.flush({ keepsUnstored: true });
  await new Promise(setImmediate);
  finish('abc');
  await new Promise(setImmediate);
  await first.outbox.flush();
  assert.deepEqual([first.sent, second.refused], [['foto'], []]);
});

test('an anonymous post is hidden from older tabs, and its public id does not name the browser', async (t) => {
  const { outbox, sent } = open(t, 'iara');
  outbox.add({ to: '#duvidas', text: 'why?', isAnonymous: true });
  assert.deepEqual(local.keys('outbox/iara/'), []);
  assert.match(outbox.entries()[0].id, /^[0-9a-f]{32}$/);
  await outbox.flush();
  assert.deepEqual([sent, outbox.entries()], [['why?'], []]);
  outbox.add({ operation: 'accept' });
  assert.match(outbox.newId(), /:1$/);
});

test("a question's state waits for an uploading reply, and goes if its reply is refused", async (t) => {
  const { outbox, refused } = open(t, 'tiago', 'publish');
  let finish;
  const done = new Promise((resolve) => (finish = resolve));
  t.mock.method(outbox.uploads, 'persist', () => {});
  outbox.uploads.all.set('key', { content: new Blob(['x']), done });
  const follows =
    outbox.add({ to: '#geral', chain: 1, text: 'reply', files: [{ id: '' }], uploads: ['key'] });
  outbox.add({ name: '#geral', operation: 'keep_waiting', target: { seq: 1 }, text: 'its state', follows });
  outbox.add({ name: '#geral', operation: 'resolve', target: { seq: 1 }, text: 'later' });
  outbox.add({ name: '#geral', operation: 'resolve', target: { seq: 2 }, text: 'elsewhere' });
  await outbox.flush();
  finish('abc');
  await new Promise(setImmediate);
  await outbox.flush();
  assert.deepEqual([refused, outbox.entries()], [['elsewhere', 'reply', 'later'], []]);
});
