import assert from 'node:assert/strict';
import test, { mock } from 'node:test';

import { Refused, Unavailable, insist, read, write } from '../../../bulletin/roles/web/page/api/ask.js';

// Each request starts a timer for its timeout, which would keep the process alive.
mock.method(globalThis, 'setTimeout', (resume, duration) => duration <= 1000 && setImmediate(resume));

const PROXY_BODIES = ['<h1>Error</h1>', '', 'null', '"Error"', '{"message": "Error"}'];

test('a request that is too large for a proxy is refused with a reason, and is not repeated', async (t) => {
  const fetch = t.mock.method(globalThis, 'fetch');
  for (const status of [413, 414, 431]) {
    for (const body of PROXY_BODIES) {
      fetch.mock.mockImplementation(async () => new Response(body, { status }));
      for (const send of [read, write]) {
        fetch.mock.resetCalls();
        const sending = insist(() => send('search', { text: 'long' }), () => fetch.mock.callCount() === 0);
        await assert.rejects(sending, (error) => error instanceof Refused && error.code === 'grande_demais' && error.message !== '');
      }
    }
  }
});

test('a text above the limit of a request is refused without being sent', async (t) => {
  const fetch = t.mock.method(globalThis, 'fetch');
  await assert.rejects(write('publish', { message: 'ã'.repeat(600000) }), Refused);
  assert.equal(fetch.mock.callCount(), 0);
});

test('other errors of a proxy are temporary', async (t) => {
  const fetch = t.mock.method(globalThis, 'fetch');
  for (const status of [404, 408, 429, 500, 502]) {
    for (const body of PROXY_BODIES) {
      fetch.mock.mockImplementation(async () => new Response(body, { status }));
      await assert.rejects(write('publish', {}), Unavailable);
    }
  }
});

test('the board’s own 413 keeps its description', async (t) => {
  t.mock.method(globalThis, 'fetch', async () => Response.json({ erro: 'grande_demais', description: 'From the board' }, { status: 413 }));
  await assert.rejects(write('publish', {}), { message: 'From the board' });
});
