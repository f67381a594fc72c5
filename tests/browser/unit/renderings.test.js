// The page's requests for renderings.

import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate as settled } from 'node:timers/promises';

import { load } from './page.js';

const { Renderings } = await load('api/renderings');

const USER = 'Zé Sá & Cia';

function setUp(t) {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const renderings = new Renderings();
  const page = {
    requests: [],
    shown: [],
    receive: (kind, data) => renderings.follow({ kind, data }, USER),
    want: (source, isConnected = true) =>
      renderings.want('', source, { isConnected }, (result) => page.shown.push(result)),
    wait: (ms) => settled(t.mock.timers.tick(ms)),
  };
  t.mock.method(globalThis, 'fetch', async (url, { body }) => {
    if (page.isOffline) throw new TypeError('offline');
    assert.equal(new URL(url, 'http://board/').searchParams.get('user'), USER);
    const sources = JSON.parse(body).sources.map(([, source]) => source);
    page.requests.push(sources);
    const results = sources.map((source) => ['', source, source === 'bad' ? null : source]);
    return { ok: true, json: async () => ({ status: 'OK', results }) };
  });
  page.receive('opened');
  return page;
}

test('the sources on the page share one request, and failures are cached too', async (t) => {
  const page = setUp(t);
  for (let visit = 0; visit < 2; visit += 1) {
    for (const source of ['a', 'a', 'bad']) page.want(source);
    page.want('gone', false);
    await page.wait(1);
  }
  assert.deepEqual([page.requests, page.shown], [[['bad', 'a']], ['a', 'a', 'a', 'a']]);
});

test('an announced rendering is requested only if it does not arrive', async (t) => {
  const page = setUp(t);
  page.receive('rendering');
  page.want('a');
  await page.wait(3000);
  page.receive('rendered', [['', 'a', 'a']]);
  page.receive('rendering');
  page.want('b');
  await page.wait(5000);
  assert.deepEqual([page.requests, page.shown], [[['b']], ['a', 'b']]);
});

test('only the request for a new post has a random delay', async (t) => {
  const page = setUp(t);
  t.mock.method(Math, 'random', () => 0.5);
  page.receive('changes', { events: [{}, { post: { message: 'a new one' } }] });
  for (const source of ['old', 'new']) {
    page.want(source);
    await page.wait(1000);
  }
  assert.deepEqual(page.shown, ['old']);
  await page.wait(1000);
  assert.deepEqual(page.shown, ['old', 'new']);
});

test('a page that was offline retries', async (t) => {
  const page = setUp(t);
  page.isOffline = true;
  page.want('a');
  await page.wait(1);
  assert.deepEqual(page.shown, []);
  page.isOffline = false;
  await page.wait(20_000);
  assert.deepEqual(page.shown, ['a']);
});
