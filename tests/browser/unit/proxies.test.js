// A proxy's answer passes neither for the board's, nor for an outage without end.

import assert from 'node:assert/strict';
import test from 'node:test';

import { load } from './page.js';

const { RefusedByProxy, Unavailable, endLogins, local, write } = await load(
  'api/ask', 'basics/storage', 'features/account/account');

const ok = () => Response.json({ status: 'OK' });
const fails = (status) => () => new Response('', { status });
const hangUp = () => Promise.reject(new TypeError('Failed to fetch'));

function useProxy(t, answer, probe = ok) {
  t.mock.method(globalThis, 'setTimeout', () => 0);
  t.mock.method(globalThis, 'fetch', async (url) => (url === 'api/about' ? probe() : answer()));
}

async function isGivenUp(id) {
  for (let attempts = 0; attempts < 20; attempts += 1) {
    if (await write('edit', { id }).catch((error) => error instanceof RefusedByProxy)) return true;
  }
  return false;
}

test('an edit is given up only if it keeps failing while the board answers', async (t) => {
  for (const answer of [hangUp, fails(404), fails(500), fails(502)]) {
    useProxy(t, answer, answer);
    assert.equal(await isGivenUp('outage'), false);
    useProxy(t, answer);
    assert.equal(await isGivenUp('firewall'), true);
  }
  for (const status of [429, 503]) {
    useProxy(t, fails(status));
    assert.equal(await isGivenUp('rate limit'), false);
  }
});

test("a portal's JSON confirms no vote", async (t) => {
  const portal = () => Response.json({ login: 'needed' });
  useProxy(t, portal, portal);
  await assert.rejects(write('vote', {}), Unavailable);
});

test('a blocked logout is retried', async (t) => {
  useProxy(t, fails(403));
  local.set('leaving/ana', '1');
  await assert.rejects(endLogins(), Unavailable);
  assert.deepEqual(local.keys('leaving/'), ['leaving/ana']);
});
