import assert from 'node:assert/strict';
import test from 'node:test';

import { LOGGED_OUT, REFUSED, UNAVAILABLE, fakeBoard } from './board.js';

Object.assign(globalThis,
  { window: {}, location: new URL('http://board/'), document: { cookie: '' }, addEventListener() {} });
const page = '../../../bulletin/roles/web/page/';
const [{ Outbox }, { write }, { local }, { Store }, { Loader }, { database }] = await Promise.all(
  ['state/writing/outbox.js', 'api/ask.js', 'basics/storage.js', 'state/store.js', 'state/loader.js', 'basics/database.js'].map(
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

test('the posts that an earlier version has left are sent', async (t) => {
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

test('an anonymous post is stored where the previous release finds it, and its public id does not name the browser', async (t) => {
  const { outbox, sent } = open(t, 'iara');
  outbox.add({ to: '#duvidas', text: 'why?', isAnonymous: true });
  assert.deepEqual(['outbox', 'anonymous-outbox'].map((kind) => local.keys(`${kind}/iara/`).length), [0, 1]);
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

/** Like `open`, on a board with a clock, in a browser that has no room for files. */
function openOn(t, answers) {
  const board = fakeBoard(t, { publish: {}, upload: {}, cancel_upload: {}, login: {}, ...answers });
  for (const method of ['get', 'set', 'remove']) t.mock.method(database, method, async () => undefined);
  const [sent, refused] = [[], []];
  const outbox = new Outbox(t.name, {
    send: ({ text }) => write('publish', { text }),
    sent: (entry) => sent.push(entry),
    refused: ({ text }, error) => refused.push([text, error.name === 'Error' ? error.code : error.name]),
  });
  const addWithFiles = (text, ...uploads) =>
    outbox.add({ to: '#Área 1', text, uploads, files: uploads.map(() => ({ id: '' })) });
  return { board, outbox, sent, refused, addWithFiles };
}

/** Reading a file takes real time, so this waits for turns of the event loop, while the board's clock stands still. */
async function until(condition) {
  for (const start = performance.now(); !condition(); await new Promise(setImmediate)) {
    assert.ok(performance.now() - start < 10_000, `still not ${condition}`);
  }
}

test('an outage is retried with growing pauses, which begin again after a success', async (t) => {
  const times = [];
  const { board, outbox, sent } = openOn(t, {
    publish: ({ text }) => ([4, 6].includes(times.push([text, Date.now() / 1000])) ? {} : UNAVAILABLE),
  });
  for (const text of ['one', 'two']) outbox.add({ to: '#Área 1', text });
  await board.pass(2, 2);
  assert.deepEqual(outbox.entries().map(({ mayHaveArrived }) => mayHaveArrived), [true, undefined]);
  await board.pass(6, 6);
  assert.deepEqual(times, [['one', 0], ['one', 1], ['one', 3], ['one', 7], ['two', 7], ['two', 8]]);
  assert.deepEqual([sent.length, outbox.entries()], [2, []]);
});

test('a post that the board has never received can be withdrawn without doubt, but only from its board', async (t) => {
  const { outbox } = openOn(t, { publish: LOGGED_OUT, login: LOGGED_OUT });
  for (const board of ['a', 'b', undefined]) outbox.add({ to: '#Área 1', text: `${board}`, board });
  await outbox.flush();
  assert.equal(outbox.isVolatile, true); // the test's `window` has no localStorage
  const withdrawn = outbox.withdraw('a');
  assert.deepEqual(withdrawn.map(({ text, mayHaveArrived }) => [text, Boolean(mayHaveArrived)]), [['a', false], ['undefined', false]]);
  assert.deepEqual([outbox.discard(withdrawn[0]), outbox.withdraw('b').length, outbox.isVolatile], [false, 1, false]);
  assert.deepEqual([withdrawn[0], { id: 'elsewhere:1' }, {}].map(outbox.isMine), [true, false, false]);
});

test('a post that is discarded during its request stays discarded when the request fails', async (t) => {
  const { board, outbox, refused } = openOn(t, { publish: () => outbox.discard(outbox.entries()[0]) && UNAVAILABLE });
  outbox.add({ to: '#Área 1', text: 'one' });
  await board.pass();
  assert.deepEqual([outbox.entries(), refused], [[], []]);
});

test('files are uploaded in turn, and hold up only the later posts of their conversation', async (t) => {
  const { board, outbox, sent, addWithFiles } = openOn(t, { upload: { quota: 7 } });
  const { uploads } = outbox;
  uploads.onStored = t.mock.fn();
  const jobs = ['first', 'second'].map((key) => uploads.start(key, new Blob([key])));
  addWithFiles('files', 'first', 'second');
  for (const to of ['#Área 1', '#Área 1 B']) outbox.add({ to, text: to });
  await until(() => sent.length === 3);
  const pieces = board.take().filter(({ operation }) => operation === 'upload');
  assert.deepEqual(sent.map(({ text }) => text), ['#Área 1 B', 'files', '#Área 1']);
  assert.deepEqual([sent[1].files, pieces.map(({ size }) => size)], [pieces.map(({ file }) => ({ id: file })), ['5', '6']]);
  assert.deepEqual(jobs.map(({ share, isComplete, isVolatile }) => [share, isComplete, isVolatile]), Array(2).fill([1, true, true]));
  assert.deepEqual(uploads.onStored.mock.calls.map((call) => call.arguments[0].quota), [7, 7]);
});

test('a post is given back if its file is refused or lost, but waits for the next login', async (t) => {
  const { board, outbox, sent, refused, addWithFiles } = openOn(t, { upload: REFUSED });
  addWithFiles('lost', 'unknown');
  const job = outbox.uploads.start('refused', new Blob(['x']));
  addWithFiles('refused', 'refused');
  outbox.add({ to: '#Área 1', text: 'later' });
  await until(() => sent.length);
  assert.deepEqual(refused, [['lost', 'NotFoundError'], ['refused', REFUSED.erro]]);
  assert.deepEqual(board.take().filter(({ operation }) => operation === 'cancel_upload').map(({ file }) => file), [job.id]);

  Object.assign(board.answers, { upload: LOGGED_OUT, login: t.mock.fn(() => LOGGED_OUT) });
  outbox.uploads.start('waits', new Blob(['x']));
  addWithFiles('waits', 'waits');
  await until(() => board.answers.login.mock.callCount());
  await board.pass();
  assert.deepEqual([refused.length, outbox.posts().map(({ text }) => text)], [2, ['waits']]);
});

test('a cancelled upload frees its space, and the next one waits five seconds at most for that', async (t) => {
  const { board, outbox: { uploads } } = openOn(t, { cancel_upload: () => new Promise(() => {}) });
  const id = await uploads.start('done', new Blob(['x'])).done;
  board.take();
  uploads.cancel('done');
  const [dropped, next] = ['dropped', 'next'].map((key) => uploads.start(key, new Blob(['x'])));
  uploads.cancel('dropped');
  await board.pass(4.999);
  assert.deepEqual([board.take().map(({ operation, file }) => [operation, file]), next.id], [[['cancel_upload', id]], undefined]);
  await board.pass(0.001);
  assert.deepEqual([await dropped.done, await next.done, [...uploads.all.keys()]], [null, next.id, ['next']]);
  assert.deepEqual(board.takeOperations(), ['upload']);
});

test('an upload tells its listeners why it waits, until it goes on', async (t) => {
  const { board, outbox: { uploads } } = openOn(t, { upload: UNAVAILABLE });
  const [job, states] = [uploads.start('key', new Blob(['x'])), []];
  uploads.listeners.push(() => states.push([job.share, job.delay?.code]));
  await until(() => job.delay);
  board.answers.upload = {};
  await board.pass(1);
  await job.done;
  assert.deepEqual(states, [[0, undefined], [0, UNAVAILABLE.erro], [1, undefined]]);
});

test('after a reload, only the files without an id are uploaded, from the database', async (t) => {
  const { board, outbox, sent } = openOn(t);
  database.get.mock.mockImplementation(async (key) => new Blob([key]));
  outbox.add({ to: '#Área 1', uploads: ['a', 'bb'], files: [{ id: 'done' }, { id: '' }] });
  await until(() => sent.length);
  const [piece, ...rest] = board.take();
  assert.deepEqual([sent[0].files, Number(piece.size), rest.length], [[{ id: 'done' }, { id: piece.file }], 'upload/bb'.length, 1]);
});

test('if another tab uploads a file first, its id is used, and the second upload is cancelled', async (t) => {
  const { board, outbox, sent, addWithFiles } = openOn(t, {
    upload: () => {
      const [entry] = outbox.posts();
      local.set(outbox.prefix + entry.id, JSON.stringify({ ...entry, files: [{ id: 'other' }] }));
      return {};
    },
  });
  const job = outbox.uploads.start('key', new Blob(['x']));
  addWithFiles('photo', 'key');
  await until(() => sent.length);
  const cancelled = board.take().filter(({ operation }) => operation === 'cancel_upload').map(({ file }) => file);
  assert.deepEqual([sent[0].files, cancelled], [[{ id: 'other' }], [job.id]]);
});

test('entries keep their order when the clock is set back, and those of two tabs go by their ids', async (t) => {
  const { outbox, sent } = openOn(t);
  for (const id of ['b', 'a', 'c']) local.set(outbox.prefix + id, JSON.stringify({ id, time: 5000, text: id }));
  for (const text of ['d', 'e']) outbox.add({ to: '#Área 1', text });
  await outbox.flush();
  assert.deepEqual(sent.map(({ text }) => text), [...'abcde']);
});
